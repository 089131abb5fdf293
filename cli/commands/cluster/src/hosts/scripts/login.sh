# Runs as the user, since sudo hides most of this.
echo "user=$(id -un)"
set -- ${SSH_CONNECTION-}
echo "reached=${3-}"
! id -Gn "$(id -un)" | grep -Eq '(^| )skep( |$)' || echo grouped=
! id -Gn | grep -Eq '(^| )skep( |$)' || echo grouped-in-this-login=
if [ "$(id -u)" = 0 ]; then echo root=
elif ! has sudo; then fail "$(id -un) is not root, and there is no sudo: log in as root"
elif sudo -k -n true 2>/dev/null; then echo sudo=
fi
