/** Recognises the passwords that people write into variables, commands and configuration. Pure. */

const ANYWHERE_IN_NAME = /pass(?:word|wd|phrase|code)|(?:secret|token|credentials?)(?![a-z])|api_?key|key_base/i;
const AT_END_OF_NAME =
  /(?:(?<!by|com|proxy_)pass|pwd|psk|salt|webhook(?:_url)?|(?:access|secret|private|master|auth|shared)key|(?<![a-z])(?:pw|pin|auth|keys?))_?\d*$/i;
/** Matches the names of settings about a password, such as `PASSWORD_MIN_LENGTH`. */
const SETTING_NAME =
  /(?:[_.-](?:file|path|dir|length|ttl|expiry|expiration|timeout|lifetime|enabled?|method|type|name|user(?:name)?|host|port|endpoint)|token_ur[il]|public_?key)$/i;
const NO_PASSWORD = /^(?:|true|false|yes|no|on|off|none|null|[01]|\.{0,2}\/[a-z\d._/-]*)$/;
/** Matches a generated key or the hash of a password, whatever its variable is called. */
const KEY = /^(?:(?=.*\d)(?=.*[a-z])[a-z\d][a-z\d+=]{31,}|\$\$?(?:2[aby]|argon2\w*|apr1)\$.+)$/i;
/** Matches how a script or a configuration file refers to a value that is kept elsewhere. */
const REFERENCE = /^(?:\$\$?[{(]|\$\$?[A-Z_]+$|\{\{|!secret$|!env_var$)/;
/** The shortest password that is also looked for under other names. */
const REPEATED_CHARACTERS_MIN = 6;

/** Stands for text that is not known yet, such as a variable. It is never part of a password. */
export const UNKNOWN = '\0';

export type Span = readonly [start: number, end: number];

export function isPasswordName(name: string): boolean {
  return (ANYWHERE_IN_NAME.test(name) || AT_END_OF_NAME.test(name)) && !SETTING_NAME.test(name);
}

function mayBePassword(value: string): boolean {
  return !NO_PASSWORD.test(value.length <= 'false'.length ? value.toLowerCase() : value);
}

/** Returns the name of the option that takes the next word of a command as its value, or ''. */
export function optionOf(word: unknown): string {
  return typeof word === 'string' && /^--?[\w.-]+$/.test(word) ? word.replace(/^-+/, '') : '';
}

/**
 * Returns where the value of the variable or option `name` has passwords, in order and without overlaps. `known` has
 * the passwords that were found elsewhere.
 */
export function findPasswords(name: string, text: string, known: readonly string[] = []): readonly Span[] {
  const isWhole = (isPasswordName(name) && mayBePassword(text) && !text.startsWith('--')) || KEY.test(text);
  const found: readonly Span[] = isWhole
    ? [[0, text.length]]
    : [...inUrls(text), ...afterNames(text), ...known.flatMap((password) => repetitionsOf(password, text))];
  const covered = new Uint8Array(text.length);
  for (const [start, end] of found) covered.fill(1, start, end);
  const spans: Span[] = [];
  let start = 0;
  for (let index = 0; index <= text.length; index++) {
    if (covered[index] === 1 && text[index] !== UNKNOWN) continue;
    if (index > start) spans.push([start, index]);
    start = index + 1;
  }
  return spans;
}

/** Whether a configuration file has a password or a private key. Its comments do not count, as they hold examples. */
export function hasPassword(file: string): boolean {
  const settings = file.replace(/^[ \t]*[#;].*/gm, '');
  return settings.includes('PRIVATE KEY-----') || findPasswords('', settings).length > 0;
}

export function replaceSpans(text: string, spans: readonly Span[], replace: (found: string) => string): string {
  const pieces = spans.map(
    ([start, end], index) => text.slice(spans[index - 1]?.[1] ?? 0, start) + replace(text.slice(start, end)),
  );
  return pieces.join('') + text.slice(spans.at(-1)?.[1] ?? 0);
}

function inUrls(text: string): readonly Span[] {
  return [...text.matchAll(/:\/\/[^/:@\s]{0,200}:([^/\s]{1,500})@/dg)].flatMap(
    ({ indices }) => indices?.slice(1).filter((span) => span !== undefined) ?? [],
  );
}

/** Finds `password=VALUE`, `"token": "VALUE"` and `--requirepass VALUE`. */
function afterNames(text: string): readonly Span[] {
  const value = /"([^"\n]+)"|'([^'\n]+)'|([^\s"']*[^\s"';,])/dy;
  const spans: Span[] = [];
  for (const match of text.matchAll(/(?<![\w.-])([\w.-]{1,100})(["']?[ \t]?[=:][ \t]?| +(?!-))/g)) {
    const [whole, name = '', separator = ''] = match;
    const isAssigned = separator.trim() !== '' || name.startsWith('-') || name === 'requirepass';
    const start = match.index + whole.length;
    const isInLast = start < (spans.at(-1)?.[1] ?? 0);
    if (!isAssigned || isInLast || !isPasswordName(name)) continue;
    value.lastIndex = start;
    const span = value.exec(text)?.indices?.slice(1).find(Boolean);
    if (span === undefined) continue;
    const found = text.slice(...span);
    if (mayBePassword(found) && !REFERENCE.test(found)) spans.push(span);
  }
  return spans;
}

/** A password that is a plain word is not looked for, because it is often the name of the user or the database too. */
function repetitionsOf(password: string, text: string): readonly Span[] {
  if (password.length < REPEATED_CHARACTERS_MIN) return [];
  const isWord = /^[a-z]+$/.test(password);
  const spans: Span[] = [];
  for (let start = text.indexOf(password); start >= 0; start = text.indexOf(password, start + password.length)) {
    const followsOption = /(?:^|\s)-[apP] ?$/.test(text.slice(Math.max(0, start - 4), start));
    if (!isWord || followsOption) spans.push([start, start + password.length]);
  }
  return spans;
}
