/** Recognises the passwords that follow short options, whose meaning depends on the program. Pure. */

export type Span = readonly [start: number, end: number];

/** A word of a command without its quotes, and its offset in the text that it comes from. */
export interface Word {
  readonly text: string;
  readonly start: number;
}

/** The programs that take a password in a short option. MySQL reads the word after a separate `-p` as a database. */
const PASSWORD_OPTIONS = [
  { program: /^(?:mysql|mariadb|mariabackup|7z)[\w-]*$/, option: '-p', isAttachedOnly: true },
  { program: /^(?:mongo\w*|sshpass|cypher-shell|rabbitmqadmin|login)$/, option: '-p', isAttachedOnly: false },
  { program: /^(?:redis|valkey|keydb)-(?:cli|benchmark)$/, option: '-a', isAttachedOnly: false },
  { program: /^(?:mosquitto_(?:pub|sub|rr)|sqlcmd|ipmitool)$/, option: '-P', isAttachedOnly: false },
  { program: /^ldap[a-z]+$/, option: '-w', isAttachedOnly: false },
];
/** Matches programs that take a file's or a project's name after `-p`, `-P` or `-a`. */
const FILE_PROGRAM = /^(?:mkdir|rmdir|cp|rsync|scp|tar|tee|install|ls|du|diff|type|command|cargo|compose)$/;
const USER_OPTION = /^(?:-[uU]|--(?:proxy-)?user(?:name)?)$/;
/** Matches `user:password`, and Samba's `user;password` and `user%password`. */
const ACCOUNT = /^((?:-[uU]|--(?:proxy-)?user=)?[\w.@\\\0-]*[:;%])(?!\/\/)(.+)$/s;
/** Matches `user:password:uid`, as SFTP servers take it. */
const ACCOUNT_WITH_UID = /^([\w.-]+:)([^:]+):\d{4,5}(?::|$)/;

/** Whether a word looks like a password and not like a number, a path, an address, an architecture or a plain name. */
export function looksRandom(text: string): boolean {
  return /^(?!x86_64$|aarch64$)[^\s/.:=]{6,}$/.test(text) && /\d/.test(text) && /[a-z]/i.test(text);
}

/** Returns the place of the password in each word of one command, or undefined for a word that has none. */
export function passwordsInWords(words: readonly Word[]): readonly (Span | undefined)[] {
  const programs = new Set<string>();
  const rules = new Set<(typeof PASSWORD_OPTIONS)[number]>();
  let hasUser = false;
  let isAboutFiles = false;

  const offsetIn = (text: string, before: string): number | undefined => {
    for (const { option, isAttachedOnly } of rules) {
      if (text.startsWith(option) && text !== option) return option.length;
      if (before === option && isAttachedOnly) return undefined;
      if (before === option && !text.startsWith('-')) return 0;
    }
    const [, user, password = ''] = ACCOUNT.exec(text) ?? [];
    const isAccount = user !== undefined && (USER_OPTION.test(before) || /^(?:-[uU]|--(?:proxy-)?user=)/.test(user));
    // Other programs take `user:group` there.
    if (isAccount && (programs.has('curl') || !user.endsWith(':') || looksRandom(password))) return user.length;
    if (isAboutFiles) return undefined;
    // The program is unknown, or is the image's entrypoint.
    const hasBothCases = /[a-z]/.test(text) && /[A-Z]/.test(text);
    if (/^-[pPa]$/.test(before) && /^[^-]/.test(text) && looksRandom(text) && (hasUser || hasBothCases)) return 0;
    return hasUser && text.startsWith('-p') && looksRandom(text.slice(2)) ? 2 : undefined;
  };

  return words.map(({ text, start }, index) => {
    const offset = offsetIn(text, words[index - 1]?.text ?? '');
    const program = text.slice(text.lastIndexOf('/') + 1);
    programs.add(program);
    for (const rule of PASSWORD_OPTIONS) if (rule.program.test(program)) rules.add(rule);
    // Its command line goes on with another program, which has its own `-p`.
    if (offset !== undefined && programs.has('sshpass')) rules.clear();
    hasUser ||= /^(?:-[uU]|--user)/.test(text);
    isAboutFiles ||= FILE_PROGRAM.test(program);
    if (offset !== undefined) return withoutQuotes(text, offset, start);
    const [, user = '', password = ''] = ACCOUNT_WITH_UID.exec(text) ?? [];
    return looksRandom(password) ? [start + user.length, start + user.length + password.length] : undefined;
  });
}

function withoutQuotes(text: string, offset: number, start: number): Span {
  const quotes = /^(["']).*\1$/s.test(text.slice(offset)) ? 1 : 0;
  return [start + offset + quotes, start + text.length - quotes];
}

/** Returns the passwords in the commands of a script, and in the scripts that it has in quotes. */
export function passwordsInScript(script: string, offset = 0): readonly Span[] {
  const commands: Word[][] = [[]];
  const nested: Span[] = [];
  for (const { 0: token, index } of script.matchAll(/\\\n|[;&|\n]|(?:"[^"]*"|'[^']*'|[^\s;&|"'])+/g)) {
    const start = offset + index;
    const isQuoted = /^(?:"[^"]*"|'[^']*')$/.test(token);
    const word = isQuoted ? { text: token.slice(1, -1), start: start + 1 } : { text: token, start };
    if (/^[;&|\n]$/.test(token)) commands.push([]);
    else if (token !== '\\\n') commands.at(-1)?.push(word);
    if (isQuoted && word.text.includes(' ')) nested.push(...passwordsInScript(word.text, word.start));
  }
  return [...commands.flatMap(passwordsInWords).filter((span) => span !== undefined), ...nested];
}
