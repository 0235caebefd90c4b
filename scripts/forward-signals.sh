# shellcheck shell=sh
#
# npm passes SIGTERM only to the shell of a script, so the program must replace that shell. But
# cmd.exe has no `exec`. A script for both systems therefore begins with
#
#   set _=; . scripts/forward-signals.sh &&
#
# A POSIX shell reads this file. For cmd.exe, all of it assigns an unused variable.
node() {
  case $1 in
    dist/*) exec node "$@" ;;
    *) command node "$@" ;;
  esac
}
