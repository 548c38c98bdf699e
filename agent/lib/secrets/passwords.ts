/** Recognises the passwords that people write into variables, commands and configuration. Pure. */
import { looksRandom, passwordsInScript, passwordsInWords, type Span } from './command-passwords.ts';

const ANYWHERE_IN_NAME = /pass(?:word|wd|phrase|code)|(?:secret|token|credentials?)(?![a-z])|api_?key|key_base/i;
const AT_END_OF_NAME =
  /(?:(?<!by|com|proxy_)pass|pwd|psk|salt|webhook(?:_url)?|(?:access|secret|private|master|auth|shared)key|(?<![a-z])(?:pw|pin|auth|keys?))_?\d*$/i;
/** Matches the names of settings about a password, such as `PASSWORD_MIN_LENGTH`. */
const SETTING_NAME =
  /(?:[_.-](?:file|path|dir|length|ttl|expiry|expiration|timeout|lifetime|enabled?|method|type|name|user(?:name)?|host|port|endpoint)|token_ur[il]|public_?key)$/i;
const NO_PASSWORD = /^(?:|true|false|yes|no|on|off|none|null|[01]|…|\.{3}|\.{0,2}\/[a-z\d._/-]*)$/;
/** Matches a generated key or the hash of a password, whatever its variable is called. */
const KEY = /^(?:(?=.*\d)(?=.*[a-z])[a-z\d][a-z\d+=]{31,}|\$\$?(?:2[aby]|argon2\w*|apr1)\$.+)$/i;
/** Matches how a script or a configuration file refers to a value that is kept elsewhere. */
const REFERENCE = /^(?:\$\$?[{(]|\$\$?[A-Z_]+$|\{\{|!secret$|!env_var$)/;
/** Each pattern matches a form that has a password whatever its variable is called. Its group is the password. */
const FORMS = [
  // A URL with a password, or with a token in place of the user.
  /:\/\/[^/:@\s]{0,200}:([^/\s]{1,500})@/dg,
  /:\/\/([\w-]{20,500})@/dg,
  // A data source name without a scheme, such as `app:PASSWORD@tcp(db:3306)/app`.
  /(?<![^\s"'=,])[\w.\0-]{1,100}:(?!\/\/)(\S{1,500})@(?:tcp[46]?|unix)?\(/dg,
  /(?<![^\s"'=,])(?!mailto:|sips?:|xmpp:|npm:)[\w.\0-]{1,100}:([^\s/]{1,500})@(?!sha\d+:)[\w.\0-]{0,200}(?:\/|:\d)/dg,
  // The notification URLs of Shoutrrr and Apprise, and webhooks. One with a variable has its token there.
  /\b(?:gotifys?|discord|slack|telegram|tgram|pushover|pover|pushbullet|pbul|(?:ms)?teams|ntfys?|mattermost|mmosts?|rocketchat|ifttt|join|barks?|opsgenie|pagerduty|googlechat|gchat|hassios?):\/\/([^\s"'\0]{1,500})(?![^\s"'])/dg,
  /(?:hooks\.slack\.com\/services\/|\/api\/(?:webhooks?|push)\/|api\.telegram\.org\/bot|hc-ping\.com\/|\/\/ntfy\.sh\/)([\w:/-]{6,500})/dg,
  // An HTTP header.
  /authorization["']?[:= ][ \t]*["']?(?:bearer|basic|token|apikey) +([^\s"']+)/dgi,
  /\b(?:Bearer|Basic|[Aa]uthorization:) +((?=[\w.~+/-]{0,500}[\d=])[\w.~+/=-]{8,})/dg,
  // The hash of a password, as in a line of htpasswd.
  /(\$\$?(?:2[aby]|argon2\w{1,2}|apr1|[156](?=\$\$?[\w./=]{1,30}\$\$?[\w./]{20}))\$[^\s"']{8,}|\{S?SHA\}[\w+/=]{20,})/dg,
];
/** The shortest password that is also looked for under other names. */
const REPEATED_CHARACTERS_MIN = 6;

/** Stands for text that is not known yet, such as a variable. It is never part of a password. */
export const UNKNOWN = '\0';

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
  if (isWhole) return merged(text, [[0, text.length]]);
  const inParts = [...inForms(text), ...inAccounts(name, text), ...passwordsInScript(text)];
  return merged(text, [
    ...inParts.filter((span) => isLiteral(text, span)),
    ...afterNames(text),
    ...known.flatMap((password) => repetitionsOf(password, text)),
  ]);
}

/** Returns the passwords in each word of a command that only the words before it reveal, as in `redis-cli -a WORD`. */
export function findInArguments(words: readonly string[]): readonly (readonly Span[])[] {
  const spans = passwordsInWords(words.map((text) => ({ text, start: 0 })));
  return words.map((text, index) => {
    const span = spans[index];
    return span !== undefined && isLiteral(text, span) ? merged(text, [span]) : [];
  });
}

const isLiteral = (text: string, span: Span): boolean => !REFERENCE.test(text.slice(...span));

/** Returns the parts of a text that the spans cover, in order, without overlaps and without `UNKNOWN`. */
export function merged(text: string, found: readonly Span[]): readonly Span[] {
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

function groupsOf(pattern: RegExp, text: string): readonly Span[] {
  return [...text.matchAll(pattern)].flatMap(
    ({ indices }) => indices?.slice(1).filter((span) => span !== undefined) ?? [],
  );
}

const inForms = (text: string): readonly Span[] => FORMS.flatMap((form) => groupsOf(form, text));

/** Finds `user|PASSWORD`, `user:PASSWORD` and `user;PASSWORD` in a list of accounts, such as an FTP server's. */
function inAccounts(name: string, text: string): readonly Span[] {
  if (!/(?:users?|accounts?|logins?)_?\d*$/i.test(name)) return [];
  const needsPasswords = /^(?:PRIVATE_)?(?:S?FTP_)?USERS$/.test(name);
  return groupsOf(/(?<![^\s,])[\w.\0-]{1,100}[|:;]([^\s|:;,]+)/dg, text).filter(
    (span) => needsPasswords || looksRandom(text.slice(...span)),
  );
}

/** Finds `password=VALUE`, `"token": "VALUE"`, `settings['password'] = "VALUE"` and `--requirepass VALUE`. */
function afterNames(text: string): readonly Span[] {
  const value = /"([^"\n]+)"|'([^'\n]+)'|([^\s"']*[^\s"';,])/dy;
  const spans: Span[] = [];
  for (const match of text.matchAll(
    /(?<![\w.-])([\w.-]{1,100})(["']?\]?[ \t]{0,40}(?:=>|:=|[=:](?!= ))[ \t]{0,40}| +(?!-))/g,
  )) {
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
