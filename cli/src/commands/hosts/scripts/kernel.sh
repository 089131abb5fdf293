# Prints what the kernel lacks. With a non-empty $staged, the staged program tries it. Earlier versions cannot, and name nothing.
find_daemon
find_tester
timeout 120 "$tester" try-kernel 2>&1 || true
