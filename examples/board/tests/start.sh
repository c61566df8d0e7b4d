# start.sh PROGRAM ID [SECONDS] runs a server. After SECONDS, it sends SIGTERM and prints the output file.
set -e
echo "$ORRERY_NODES" | tr , '\n' >hosts.txt
timeout --preserve-status "${3:-0}" "$1" "$2" hosts.txt output.txt
sed 's/^/saved /' output.txt
