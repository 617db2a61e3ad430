// The completion scripts. They name no command or flag, so an installed copy survives upgrades.
// Each runs `odradek completion SHELL -- WORD…`, which prints the line "files", or the line "words"
// and then one candidate per line, with a tab before its description.

const BASH = `_odradek() {
  local args=() word kind current=$2 program=\${1/#\\~/$HOME}
  # Bash splits --flag=value into three words.
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    [[ $word == = ]] || args+=("$word")
  done
  COMPREPLY=()
  {
    read -r kind
    while IFS=$'\\t' read -r word _; do COMPREPLY+=("$word"); done
  } < <("$program" completion bash -- "\${args[@]}" "$current" 2>/dev/null </dev/null)
  [[ $kind == files ]] || compopt +o default 2>/dev/null
  return 0
}
complete -o default -F _odradek odradek
`;

const ZSH = `#compdef odradek
_odradek() {
  local -a args lines
  args=("\${(@Q)words[2,CURRENT-1]}" "$PREFIX")
  lines=("\${(@f)$(\${~words[1]} completion zsh -- "\${args[@]}" 2>/dev/null </dev/null)}")
  compset -P 1 '--*='
  if [[ $lines[1] == files ]]; then
    _files
  else
    shift lines
    lines=("\${(@)\${(@)lines%$'\\t'}/$'\\t'/:}")
    _describe odradek lines
  fi
}
if [[ $funcstack[1] == _odradek ]]; then _odradek "$@"; else compdef _odradek odradek; fi
`;

const FISH = `function __odradek_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l program (string replace -r -- '^~' $HOME $words[1])
    set -e words[1]
    set -l lines ($program completion fish -- $words "$current" 2>/dev/null </dev/null)
    set -l flag (string match -r -- '^--[^=]+=' "$current")
    if test "$lines[1]" = files
        set lines files (__fish_complete_path (string replace -r -- '^--[^=]+=' '' "$current"))
    end
    set -e lines[1]
    string join -- \\n "$flag"$lines
end
complete -c odradek -f -a '(__odradek_complete)'
`;

export const COMPLETION_SCRIPTS = { bash: BASH, zsh: ZSH, fish: FISH } as const;
