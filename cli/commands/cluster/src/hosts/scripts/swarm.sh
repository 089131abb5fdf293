# Runs "skep swarm" with the words in $words. Its warnings are left to "skep doctor", which sees the finished swarm.
lock
find_daemon
said=$(skep_here swarm $words 2>&1 >/dev/null) || fail "$said"
