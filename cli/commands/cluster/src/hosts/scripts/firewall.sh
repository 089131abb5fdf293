# Opens the ports $tcp and $udp to $peers on $link. Opens $port to $clients and $web to all, on $uplink. It only adds rules.
lock
if [ "$firewall" = ufw ]; then
  rules=$(ufw show added)
  # allow PEER PORTS PROTOCOL. ufw would replace a rule that differs only in its action.
  allow() {
    rule="from $1 to any port $(echo $2 | tr ' ' ,) proto $3"
    case $rules in *" $rule"*) ;; *) quietly ufw allow $rule comment skep ;; esac
  }
  for peer in $peers; do
    allow "$peer" "$tcp" tcp
    allow "$peer" "$udp" udp
  done
  for client in $clients; do
    # The first rule for this client and port decides.
    first=$(printf '%s\n' "$rules" | grep -E "^ufw [a-z]+ (from ${client%/32} to any port )?$port( |/tcp|\$)" | head -n 1)
    case $first in
      '' | 'ufw allow '*) ;;
      *) fail "port $port is not opened to $client, because of your rule \"$first\": delete it, or run there:" \
        "ufw insert 1 allow from $client to any port $port proto tcp" ;;
    esac
    quietly ufw allow from "$client" to any port "$port" proto tcp comment "skep clients $client"
  done
  for each in $web; do quietly ufw allow "$each/tcp" comment skep; done
else
  # add INTERFACE OPTION... A reload would drop the rules that were added only for now, maybe that for ssh. A call takes one kind of option.
  add() {
    [ $# != 1 ] || return 0
    zone=$(firewall-cmd --get-zone-of-interface "$1" 2>/dev/null) || zone=$(firewall-cmd --get-default-zone)
    shift
    quietly firewall-cmd --zone "$zone" --permanent "$@"
    quietly firewall-cmd --zone "$zone" "$@"
  }
  set --
  for peer in $peers; do
    rule="--add-rich-rule=rule family=ipv4 source address=$peer port"
    for each in $tcp; do set -- "$@" "$rule port=$each protocol=tcp accept"; done
    for each in $udp; do set -- "$@" "$rule port=$each protocol=udp accept"; done
  done
  add "$link" "$@"
  # The priority marks these rules, and puts them after those of the operator.
  for client in $clients; do
    add "$uplink" "--add-rich-rule=rule priority=2377 family=ipv4 source address=$client port port=$port protocol=tcp accept"
  done
  add "$uplink" $(for each in $web; do echo "--add-port=$each/tcp"; done)
fi
