//! The same body has the same value on real tokio, on a node with tokio's sockets and files, and on a node with Orrery's. The README
//! lists the differences that remain.

use std::collections::BTreeSet;
use std::io::{IoSlice, SeekFrom};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::Path;
use std::time::Duration;

use orrery_tokio::Result;
use tokio::io::{AsyncReadExt, AsyncSeekExt, AsyncWriteExt, Interest};

use crate::support::{Folder, diaries, program, say};

/// Defines tests. Each body runs with the `fs` and `net` of the listed crates, gets an empty folder, and says what it sees.
macro_rules! same {
    ($crates:tt $(fn $name:ident($folder:pat) $body:block)*) => {$(same!(@one $crates $name $folder, $body);)*};
    (@one [$($other:ident)?] $name:ident $folder:pat, $body:block) => {
        #[test]
        #[allow(unused_imports, dead_code, reason = "a body uses only a part")]
        fn $name() {
            same!(@body tokio $folder, $body);
            $(same!(@body $other $folder, $body);)?
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
            let folder = Folder::new(stringify!($name));
            runtime.block_on(tokio(&folder.0)).unwrap();
            let real = crate::support::take_diary();
            assert!(!real.is_empty());
            for program in [same!(@node tokio), $(same!(@node $other))?] {
                let [simulated, _] = diaries(program, vec![]);
                real.iter().zip(&simulated).for_each(|(real, simulated)| assert_eq!(real, simulated));
                assert_eq!(real.len(), simulated.len());
            }
        }
    };
    (@body $from:ident $folder:pat, $body:block) => {
        async fn $from($folder: &Path) -> Result {
            use ::$from::{fs, net};
            async fn pair() -> Result<(net::TcpStream, net::TcpStream)> {
                let listener = net::TcpListener::bind("127.0.0.1:0").await?;
                let near = net::TcpStream::connect(listener.local_addr()?).await?;
                Ok((near, listener.accept().await?.0))
            }
            $body
            Ok(())
        }
    };
    (@node $body:ident) => {
        program!(|_| {
            let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("simulated");
            orrery_tokio::fs::create_dir_all(&folder).await?;
            $body(&folder).await?;
        })
    };
}

/// Says the values of these expressions.
macro_rules! see {
    ($($value:expr),+ $(,)?) => {$(let value = $value; say!("{}: {value:?}", stringify!($value));)+};
}

static HAS_IPV6: std::sync::LazyLock<bool> =
    std::sync::LazyLock::new(|| std::net::TcpListener::bind("[::1]:0").is_ok());

same! { [orrery_tokio]
    fn a_half_closed_stream(_) {
        let (mut near, mut far) = pair().await?;
        see!(near.peer_addr()?.ip(), far.peer_addr()? == near.local_addr()?, near.nodelay());
        see!(near.write_vectored(&[IoSlice::new(b"ab"), IoSlice::new(b"c")]).await, near.shutdown().await);
        see!(near.write(b"x").await, far.peek(&mut [0; 2]).await, far.read_to_end(&mut vec![]).await);
        let (reader, writer) = far.into_split();
        see!(reader.reunite(writer)?.write_u8(7).await, near.read_u8().await, near.read(&mut [0]).await);
    }

    fn a_reset_is_reported_once(_) {
        for reads_first in [false, true] {
            let (mut near, far) = pair().await?;
            near.write_u8(1).await?;
            far.readable().await?;
            drop(far);
            near.readable().await?;
            if reads_first {
                see!(near.read(&mut [0]).await);
            }
            see!(near.write(b"x").await, near.write(b"x").await, near.read(&mut [0]).await, near.peer_addr());
        }
    }

    fn writing_to_a_closed_stream(_) {
        let (mut near, _) = pair().await?;
        see!(near.read(&mut [0]).await, near.write(b"x").await);
        near.ready(Interest::ERROR).await?;
        see!(near.read(&mut [0]).await, near.write(b"x").await);
    }

    fn more_bytes_than_the_window(_) {
        let ((mut near, mut far), all, mut read) = (pair().await?, b"abcdefg".repeat(50_000), vec![]);
        let write = async { near.write_all(&all).await.and(near.shutdown().await) };
        see!(tokio::join!(write, far.read_to_end(&mut read)), read == all);
    }

    fn addresses(_) {
        let listener = net::TcpListener::bind("127.0.0.1:0").await?;
        let (open, port) = (listener.local_addr()?, listener.local_addr()?.port());
        let closed = net::TcpListener::bind(("127.0.0.2", port)).await?.local_addr()?;
        see!(net::TcpListener::bind(open).await.err(), net::TcpStream::connect(closed).await.err());
        see!(net::TcpStream::connect(&[closed, open][..]).await?.peer_addr()? == open);
        if *HAS_IPV6 {
            let six = net::TcpListener::bind("[::1]:0").await?;
            see!(net::TcpStream::connect(six.local_addr()?).await?.peer_addr()?.ip(), six.accept().await?.1.ip());
        }
        let plain = std::net::TcpListener::bind("127.0.0.1:0")?;
        plain.set_nonblocking(true)?;
        let _near = std::net::TcpStream::connect(plain.local_addr()?)?;
        see!(net::TcpListener::from_std(plain)?.accept().await?.1.ip());
    }

    fn datagrams(_) {
        let near = net::UdpSocket::bind("127.0.0.1:0").await?;
        let far = net::UdpSocket::bind("127.0.0.2:0").await?;
        see!(near.send(b"a").await, near.peer_addr(), near.broadcast(), near.multicast_loop_v4());
        near.connect(far.local_addr()?).await?;
        see!(near.send(b"abc").await, near.send(b"").await, near.send(&vec![0; 65_508]).await);
        see!(far.peek_from(&mut [0]).await?.1.ip(), far.recv(&mut [0; 2]).await, far.recv(&mut [0]).await);
        drop(far);
        see!(near.send(b"a").await, near.recv(&mut [0]).await);
    }

    fn wrong_paths(folder) {
        fs::write(folder.join("f"), "x").await?;
        fs::create_dir_all(folder.join("d/e")).await?;
        see!(fs::read("").await);
        for name in ["f/x", "f/", "no/../f", "d/../f", "d", "no/x", &"x".repeat(300)] {
            let path = &folder.join(name);
            see!(name, fs::read(path).await, fs::try_exists(path).await, fs::write(path, "y").await);
            see!(fs::remove_dir(path).await, fs::read_dir(path).await.err());
        }
        see!(fs::create_dir_all(folder.join("f")).await, fs::create_dir_all(folder.join("f/x")).await);
    }

    fn names(folder) {
        let path = |name: &str| folder.join(name);
        see!(fs::create_dir_all(path("a/b")).await, fs::create_dir(path("a")).await);
        see!(fs::write(path("a/b/one"), "123").await, fs::File::create_new(path("a/b/one")).await.err());
        see!(fs::copy(path("a/./b/one"), path("a/two")).await, fs::hard_link(path("a/two"), path("link")).await);
        for (from, to) in [("a", "a/b/c"), ("a/two", "a/b"), ("a/b", "link"), ("no", "x"), ("a", "ab")] {
            see!(fs::rename(path(from), path(to)).await);
        }
        let (mut entries, mut names) = (fs::read_dir(path("ab")).await?, BTreeSet::new());
        while let Some(entry) = entries.next_entry().await? {
            names.insert((entry.file_name(), entry.metadata().await?.is_dir()));
        }
        see!(names, fs::canonicalize(path("ab/b/../two")).await?.ends_with("ab/two"));
        see!(fs::remove_file(path("ab")).await, fs::remove_dir_all(path("ab")).await, path("ab").exists());
        see!(fs::read(path("link")).await, fs::copy(path("link"), path("link")).await);
    }

    fn symbolic_links(folder) {
        let path = |name: &str| folder.join(name);
        fs::create_dir_all(path("d/e")).await?;
        fs::write(path("d/f"), "12").await?;
        for (target, link) in [("d/f", "f"), ("d/e", "e"), ("new", "open"), ("loop", "loop"), ("../f", "d/up"), ("x", "open"), ("", "x")] {
            see!(fs::symlink(target, path(link)).await);
        }
        see!(fs::symlink(path("d"), path("whole")).await, fs::hard_link(path("f"), path("twin")).await);
        for name in ["f", "f/", "e", "e/", "e/../f", "open", "loop", "loop/x", "whole/up", "twin"] {
            let path = &path(name);
            see!(name, fs::read(path).await, fs::read_link(path).await, fs::try_exists(path).await);
            see!(fs::symlink_metadata(path).await.map(|it| (it.is_symlink(), it.is_dir(), it.is_file())));
            see!(fs::canonicalize(path).await.map(|it| it.ends_with("d/f")), fs::remove_dir(path).await);
        }
        see!(fs::File::options().read(true).custom_flags(libc::O_NOFOLLOW).open(path("f")).await.err());
        see!(fs::File::create_new(path("open")).await.err(), fs::create_dir(path("open")).await, fs::create_dir_all(path("e")).await);
        see!(fs::write(path("open"), "3").await, fs::rename(path("open"), path("f")).await, fs::read(path("f")).await);
        see!(fs::remove_dir_all(path("e")).await, fs::rename(path("whole"), path("d/e/whole")).await);
        see!(fs::read_dir(path("d/e")).await?.next_entry().await?.unwrap().file_type().await?.is_symlink());
        see!(fs::remove_dir_all(path("d/e")).await, fs::remove_file(path("twin")).await, fs::read(path("d/f")).await);
    }

    fn permissions_and_times(folder) {
        let path = |name: &str| folder.join(name);
        see!(fs::DirBuilder::new().create(path("a/b")).await, fs::DirBuilder::new().recursive(true).mode(0o700).create(path("a/b")).await);
        let file = fs::File::options().write(true).create_new(true).mode(0o600).open(path("f")).await?;
        let before = file.metadata().await?;
        let mut permissions = before.permissions();
        see!(permissions.mode(), permissions.readonly());
        permissions.set_readonly(true);
        see!(file.set_permissions(permissions).await, fs::copy(path("f"), path("copy")).await);
        see!(fs::set_permissions(path("a"), std::fs::Permissions::from_mode(0o770)).await, fs::hard_link(path("f"), path("twin")).await);
        for name in ["a", "a/b", "copy", "twin"] {
            see!(fs::metadata(path(name)).await.map(|it| (it.mode(), it.ino() == before.ino())));
        }
        tokio::time::sleep(Duration::from_millis(30)).await;
        see!(file.metadata().await?.modified()? == before.modified()?, file.set_len(1).await);
        let after = file.metadata().await?;
        see!(after.nlink(), before.modified()? < after.modified()?, before.modified()?.elapsed()?.as_secs() < 60);
    }

    fn files_of_std(folder) {
        let mut file = fs::File::from_std(std::fs::File::create(folder.join("f"))?);
        see!(file.write(b"ab").await, std::io::Write::write(&mut file.into_std().await, b"c"), fs::read(folder.join("f")).await);
    }

    fn open_files(folder) {
        let path = &folder.join("f");
        see!(fs::File::options().truncate(true).open(path).await.unwrap_err().kind());
        let mut file = fs::File::create_new(path).await?;
        see!(file.write(&vec![1; 3 << 20]).await, file.set_len(2).await, file.seek(SeekFrom::End(2)).await);
        see!(file.write(b"x").await, file.sync_all().await, file.seek(SeekFrom::Current(-9)).await);
        let (mut reader, mut bytes) = (fs::File::open(path).await?, vec![]);
        see!(reader.write(b"x").await, reader.flush().await, reader.set_len(0).await);
        see!(fs::remove_file(path).await, file.try_clone().await?.rewind().await);
        see!(file.read_to_end(&mut bytes).await, bytes);
    }
}

same! { []
    fn locks_and_offsets(folder) {
        use std::os::unix::fs::FileExt;
        let one = std::fs::File::create(folder.join("f"))?;
        let other = std::fs::File::open(folder.join("f"))?;
        see!(one.try_lock(), other.try_lock_shared(), one.write_at(b"abc", 2), other.read_at(&mut [0; 9], 3));
        drop(one);
        see!(other.try_lock(), other.metadata()?.len());
    }

    fn rustix_calls_the_c_library(folder) {
        see!(tempfile::NamedTempFile::new_in(folder)?.persist(folder.join("f")).is_ok());
        see!(tempfile::NamedTempFile::new_in(folder)?.persist_noclobber(folder.join("f")).unwrap_err().error);
        see!(tempfile::tempfile_in(folder)?.set_len(1), std::fs::read_dir(folder)?.count());
    }

    fn options_pairs_and_signals(_) {
        let (near, mut far) = pair().await?;
        see!(near.linger(), rustix::net::sockopt::set_socket_linger(&near, Some(Duration::ZERO)), near.linger());
        drop(near);
        see!(far.read(&mut [0]).await);
        let (mut near, mut far) = net::UnixStream::pair()?;
        see!(near.write_u8(7).await, far.read_u8().await);
        let mut signal = tokio::signal::unix::signal(tokio::signal::unix::SignalKind::user_defined2())?;
        see!(tokio::time::timeout(Duration::from_millis(1), signal.recv()).await);
    }
}
