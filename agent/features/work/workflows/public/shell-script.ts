/**
 * Inserts the values of templates into a shell script. Each value is passed in an environment variable, so the shell
 * never parses it. A scanner determines how that variable must be quoted at its position to yield the whole value.
 * Pure.
 */
import { checkPipelines } from '#agent/lib/shell/pipelines.ts';
import { Scanner, ScriptError, VALUE, variableName } from '#agent/lib/shell/scanner.ts';
import { splitTemplate } from './expressions.ts';

const SHELL = /(?:^|\/)(sh|ash|dash|bash|ksh|zsh)$/;
const RUN_FILE = 'file=$(mktemp); trap \'rm -f "$file"\' EXIT; printf %s "$1" > "$file"; shift; "$@" "$file"';

export interface BoundScript {
  readonly command: readonly string[];
  /** The source of the expression for each environment variable, by variable name. */
  readonly variables: Readonly<Record<string, string>>;
  /** The script without its quoted text, comments and here-documents, at the same offsets. Empty for another language. */
  readonly code: string;
  /**
   * The script's language: `sh` for a shell that has only the POSIX features, `bash` for a shell with more, `other` for
   * a script that no shell runs.
   */
  readonly language: 'sh' | 'bash' | 'other';
}

/**
 * Converts a script with templates into a command, and the variables that carry the templates' values. Throws if a
 * template stands where no value can be inserted.
 */
export function bindScript(template: string): BoundScript {
  if (template.includes(VALUE)) throw new Error('a script cannot contain a zero byte');
  const parts = splitTemplate(template);
  const script = parts.filter((_, index) => index % 2 === 0).join(VALUE);
  const words = (/^\s*#![ \t]*(\S.*)/.exec(script)?.[1] ?? '/bin/sh').trim().split(/\s+/);
  const shell = SHELL.exec(
    (words[0]?.endsWith('/env') === true ? words.slice(1).find((word) => !/^-|=/.test(word)) : words[0]) ?? '',
  )?.[1];
  if (shell === undefined || words.join('').includes(VALUE)) {
    const advice =
      'a value can go only into a shell script; pass it as `env: { NAME: "${{ … }}" }`, and read that variable';
    if (parts.length > 1) throw new ScriptError(advice, script, script.indexOf(VALUE));
    return {
      command: ['/bin/sh', '-ec', RUN_FILE, 'sh', script, ...words],
      variables: {},
      code: '',
      language: 'other',
    };
  }
  const language = /^(sh|d?ash)$/.test(shell) ? 'sh' : 'bash';
  const scanner = new Scanner(script, language === 'bash');
  scanner.lists.push(scanner.commands(''));
  // In ksh and zsh, the last command of a pipeline can set the script's variables, which a subshell would prevent.
  if (!/^[kz]sh$/.test(shell)) checkPipelines(script, scanner.lists, scanner.output);
  const variables = scanner.uses.map((use, index): [string, string] => {
    const source = parts[2 * index + 1] ?? '';
    return [variableName(index), use === 'integer' ? `integer(${source})` : source];
  });
  // With -c and a socket as its input, bash would read ~/.bashrc.
  const interpreter = words.flatMap((word) =>
    /^--?$/.test(word) ? [] : /(^|\/)bash$/.test(word) ? [word, '--norc'] : word,
  );
  return {
    command: [...interpreter, '-ec', scanner.output.join('')],
    variables: Object.fromEntries(variables.filter((_, index) => scanner.uses[index] !== 'comment')),
    code: scanner.code.join(''),
    language,
  };
}
