# Runs "skep swarm" with the words in $words.
lock
find_daemon
said=$(skep_here swarm $words 2>&1 >/dev/null) || fail "$said"
printf %s "$said" >&2
