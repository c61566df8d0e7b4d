# Starts Redis and its Sentinel. n1, whose address is 240.0.0.1, is the first primary.
set -e

# Both programs rewrite their files, so a restart keeps these.
if [ ! -s sentinel.conf ]; then
  printf '%s\n' 'protected-mode no' 'save ""' 'repl-diskless-sync-delay 0' >redis.conf
  if [ "$ORRERY_NODE" != n1 ]; then
    echo 'replicaof 240.0.0.1 6379' >>redis.conf
  fi
  printf 'sentinel %s\n' 'monitor main 240.0.0.1 6379 2' 'down-after-milliseconds main 1000' \
    'failover-timeout main 2000' >sentinel.conf
fi

redis-server ./redis.conf &
# Sentinel asks the primary for its replicas at once, and then only every ten seconds.
sleep 1
exec redis-server ./sentinel.conf --sentinel
