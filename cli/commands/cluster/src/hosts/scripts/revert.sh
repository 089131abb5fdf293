# Restarts the daemon with the binary that replace.sh has put aside.
[ -e "$old" ] || fail "the old binary is gone"
go_back || fail "the daemon does not start with the old binary either:
$(last_words)"
