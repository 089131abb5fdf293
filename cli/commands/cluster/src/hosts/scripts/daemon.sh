# How replace.sh and revert.sh restart the daemon. It has $seconds to answer. $known is its program, which may not be in the PATH.
lock
find_daemon
# How a daemon without systemd was started, and where it logs. Its environment may hold secrets.
start=/run/skep/upgrade.start log=/run/skep/upgrade.log

note_start() {
  (umask 077; { cat "/proc/$pid/environ"; printf '%s\0' "$program"; tail -z -n +2 "/proc/$pid/cmdline"; } > "$start")
  ln -sfn "$(readlink "/proc/$pid/cwd")" "$start.directory"
  if [ -f "/proc/$pid/fd/2" ]; then ln -sfn "$(readlink "/proc/$pid/fd/2")" "$log"; else ln -sfn daemon.log "$log"; fi
}

is_alive() { [ -e "/proc/$1/exe" ]; }
# answers [SECONDS]
answers() { timeout "${1:-$seconds}" "$program" --context default version >/dev/null 2>&1 9<&-; }

# within SECONDS COMMAND...
within() {
  end=$(($(date +%s) + $1)); shift
  until "$@"; do
    [ "$(date +%s)" -lt "$end" ] || return 1
    sleep 0.1
  done
}

has_ended() { ! is_alive "$1"; }
is_replaced() { has_ended "$asked" || has_ended "$pid" || { [ "/proc/$pid/exe" -ef "$program" ] && answers; }; }

# The process stays the same, so whoever started it does not notice.
restart_in_place() {
  "$old" --context default system restart >/dev/null 2>&1 9<&- &
  asked=$!
  within "$seconds" is_replaced && late= || late=yes
  kill "$asked" 2>/dev/null || true
  [ -z "$late" ] && [ "/proc/$pid/exe" -ef "$program" ] && answers
}

start_anew() {
  if [ -n "$pid" ]; then
    kill "$pid" 2>/dev/null || true
    within 10 has_ended "$pid" || kill -9 "$pid"
  fi
  # A supervisor may do it.
  within 2 answers && return
  (cd "$start.directory" && exec xargs -0 -a "$start" setsid -f env -i) </dev/null >>"$log" 2>&1 9<&-
  within "$seconds" answers
}

restart_service() { timeout "$seconds" systemctl restart skep >/dev/null 2>&1 9<&- && answers; }

last_words() {
  if [ -e "$start" ]; then tail -n 5 "$log"; else journalctl --unit skep --lines 10 --output cat --no-pager; fi 2>&1 || true
}

go_back() {
  mv "$old" "$program"
  rm -f "$new.deb"
  find_daemon
  [ -z "$pid" ] || [ ! "/proc/$pid/exe" -ef "$program" ] || return 0
  # One that hangs would hold up its successor.
  [ -z "$pid" ] || answers 5 || kill -9 "$pid" 2>/dev/null || true
  if [ -e "$start" ]; then start_anew; else restart_service; fi
}
