# Prints what the kernel lacks. With a non-empty $staged, the staged program tries it.
find_daemon
find_tester
timeout 120 "$tester" try-kernel 2>&1 || true
