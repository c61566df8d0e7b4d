//! `check/README.md`

fn judges() {
    use orrery_check::file::{Asked, judge};

    let history = "
    {:process 0, :type :invoke, :f :write, :value 1}
    {:process 0, :type :ok,     :f :write, :value 1}
    {:process 1, :type :invoke, :f :read,  :value nil}
    {:process 1, :type :ok,     :f :read,  :value 0}
    ";
    let judged = judge(history.as_bytes(), &Asked::about("register")).unwrap();
    assert_eq!(judged.verdict(), "violated");
}
