/**
 * The completion script for bash. The library's script is not used because it needs the package bash-completion, cannot
 * be loaded for two programs in one shell, and passes the typed line to `eval`: a Tab after `$(reboot)` would run it.
 */

/** Returns the script that `source <(program completion bash)` loads. */
export function bashCompletion(program: string): string {
  const name = `__${program.replaceAll(/\W/g, '_')}_complete`;
  return `# bash completion for ${program}
${name}() {
  local line value cur=\${COMP_WORDS[COMP_CWORD]}
  COMPREPLY=()
  while IFS= read -r line; do
    value=\${line%%$'\\t'*}
    [[ $line != :* && $value == "$cur"* ]] && COMPREPLY+=("$value")
  done < <(${program} complete -- "\${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null)
}
complete -o default -F ${name} ${program}
`;
}
