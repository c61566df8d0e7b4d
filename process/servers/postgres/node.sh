# `node.sh setup` creates the database on n1, and copies it to n2. `node.sh start OPTION..` runs the server.
set -e
export PGDATA=data PGUSER=postgres

# The packages of Debian and Red Hat keep the server's programs off the PATH.
if ! command -v initdb >/dev/null; then
  for folder in /usr/lib/postgresql/*/bin /usr/pgsql-*/bin; do
    PATH=$folder:$PATH
  done
fi
if ! command -v initdb >/dev/null; then
  echo 'PostgreSQL was not found: install it, as with `apt install postgresql`, or put `initdb` on your PATH'
  exit 1
fi

create_primary() {
  initdb --username postgres --auth trust --no-locale --no-sync --wal-segsize 1
  echo 'host all,replication all all trust' >data/pg_hba.conf
  cat settings.conf >>data/postgresql.conf
  pg_ctl start
  psql --host n1 --command 'CREATE TABLE numbers (number bigint)'
}

create_replica() {
  until psql --host n1 --command 'TABLE numbers'; do
    sleep 1
  done
  pg_basebackup --host n1 --pgdata data --checkpoint fast --no-sync --write-recovery-conf
}

case "$1 $ORRERY_NODE" in
"setup n1") create_primary ;;
"setup "*) create_replica ;;
*)
  shift
  # After a restart, the number in this file may belong to another process.
  rm -f data/postmaster.pid
  exec postgres "$@"
  ;;
esac
