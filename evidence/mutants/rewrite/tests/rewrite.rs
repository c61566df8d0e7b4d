//! Which mutants a function has, and what its rewritten code looks like.

use orrery_rewrite::rewrite;

fn changes(body: &str) -> Vec<String> {
    let (code, mutants) = rewrite(&format!("fn rule() {{ {body} }}"), 0).unwrap();
    syn::parse_file(&code).unwrap_or_else(|error| panic!("{error}: {code}"));
    mutants.into_iter().map(|mutant| mutant.change).collect()
}

#[test]
fn a_condition_loses_each_operand_and_each_bound_moves() {
    assert_eq!(
        changes("if a < b && is_free { return; }"),
        ["`a < b && is_free` is false", "`a < b` is true", "`a < b` has `<=`", "`is_free` is true"]
    );
    assert_eq!(
        changes("let next = last.min(end) + 1;"),
        ["`last.min(end)` has `max`", "`last.min(end) + 1` has 0 for 1"]
    );
}

#[test]
fn only_statements_without_a_used_result_are_left_out() {
    assert_eq!(
        changes("let sum = add(); self.term = sum; match m { A => ctx.sync(), B => ctx.sync() }"),
        [
            "`self.term = sum` is left out",
            "`ctx.sync()` is left out",
            "`ctx.sync()` is left out #2"
        ]
    );
    assert_eq!(rewrite("fn term() -> Term { self.term.next() }", 0).unwrap().1, []);
}

#[test]
fn planted_bugs_and_reports_have_no_mutants() {
    assert_eq!(changes("bug!(ctx, TWICE, if a < b { vote() });"), [""; 0]);
    assert_eq!(changes("if late { ctx.probe(p); bug!(ctx, TWICE, vote()); }"), [""; 0]);
    assert_eq!(
        changes("if is_free { vote(); bug!(ctx, TWICE, vote()); }"),
        ["`is_free` is true", "`vote()` is left out"]
    );
}

#[test]
fn switches_are_numbered_from_the_first_and_lines_stay() {
    let (code, mutants) = rewrite("const fn late(a: u8) -> bool {\n    a <= 3\n}", 7).unwrap();
    let expected =
        " fn late(a: u8) -> bool {\n    crate::switch::bound(7, PartialOrd::le, &(a ), &( 3))\n}";
    assert_eq!(code, expected);
    assert_eq!((mutants[0].line, mutants[0].function.as_str()), (2, "late"));
}
