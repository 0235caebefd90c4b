/** First line of the completions of a znode, after which a shell does not offer files. */
export const ZNODES_MARKER = ':znodes';

const ask = (shell: string): string => `env SHELL=${shell} okapi --get-yargs-completions`;

/** The script with which each shell asks `okapi` for the completions of the word at the cursor. */
export const COMPLETION_SCRIPTS: ReadonlyMap<string, string> = new Map([
  [
    'bash',
    `# See: okapi completion --help
_okapi_yargs_completions() {
  local line marked=
  COMPREPLY=()
  while IFS= read -r line; do
    if [[ $line == ${ZNODES_MARKER} ]]; then
      marked=1
      compopt +o bashdefault +o default 2>/dev/null
    elif [[ -n $marked || $line == "\${COMP_WORDS[COMP_CWORD]}"* ]]; then
      COMPREPLY+=("$line")
    fi
  done < <(${ask('bash')} "\${COMP_WORDS[@]:0:COMP_CWORD+1}" 2>/dev/null)
  if [[ -n $marked && \${COMPREPLY[0]-} == */ ]]; then compopt -o nospace 2>/dev/null; fi
  return 0
}
complete -o bashdefault -o default -F _okapi_yargs_completions okapi`,
  ],
  [
    'zsh',
    `#compdef okapi
# See: okapi completion --help
_okapi_yargs_completions() {
  local -a reply
  reply=(\${(f)"$(${ask('zsh')} "\${(@)words[1,CURRENT]}" 2>/dev/null)"})
  if [[ $reply[1] == ${ZNODES_MARKER} ]]; then
    shift reply
    compadd -S '' -- \${(M)reply:#*/}
    compadd -- \${reply:#*/}
    return 0
  elif (( $#reply > 0 )); then
    _describe 'values' reply
  else
    _default
  fi
}
if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
  _okapi_yargs_completions "$@"
else
  compdef _okapi_yargs_completions okapi
fi`,
  ],
  [
    'fish',
    `# See: okapi completion --help
function __okapi_completions
    set -l word (commandline -ct)
    set -l reply (${ask('fish')} (commandline -opc) "$word" 2>/dev/null)
    if test "$reply[1]" = ${ZNODES_MARKER}
        set -e reply[1]
    else if test (count $reply) -eq 0
        set reply (__fish_complete_path "$word")
    end
    string join \\n -- $reply
end
complete -c okapi -f -a '(__okapi_completions)'`,
  ],
]);
