/** Masks known secrets in text. */
import type { Log } from '#core/log/log.ts';

/** The shortest line of a multi-line secret that is masked. Shorter lines, such as `}`, are too common. */
const LINE_CHARACTERS_MIN = 8;
const FIELD_CHARACTERS_MIN = 6;

const PRIVATE_NAME =
  /pass|pwd|pw(?![a-z])|psk|secret|token|key|salt|cred|auth(?![a-z])|(?<![a-z])pin(?![a-z])|webhook|dsn/i;
/**
 * Matches values that look like ordinary settings: a path, or words and numbers with separators, as in a time zone, a
 * size, a host name or a URL without credentials.
 */
const SETTING = /^(?:(?:[A-Z]?[a-z]+|[A-Z]+|v?\d{1,5}[KMGkmg]?[Bb]?)(?:[ ,./:@_-]+|$))+$|^\.?\/[\w./ -]*$/;

/**
 * Returns the values to mask from a secret that is a JSON object, such as an app's. Ordinary settings like `production`
 * are left out, so that they stay readable.
 */
function privateFieldsOf(secret: string): readonly string[] {
  let fields: object;
  try {
    fields = secret.startsWith('{') ? (JSON.parse(secret) as object) : {};
  } catch {
    return [];
  }
  return Object.entries(fields).flatMap(([name, value]: [string, unknown]) => {
    if (typeof value !== 'string') return [];
    const isRandom = /^(?=.*\d)(?=.*[a-z])[\w+=-][\w+/=-]{15,}$/i.test(value);
    const text = isRandom || PRIVATE_NAME.test(name) || !SETTING.test(value) ? value : '';
    const inUrl = /:\/\/[^/:@]*:([^/@]+)@/.exec(value)?.[1] ?? '';
    return [text, text.trim(), inUrl].filter(({ length }) => length >= FIELD_CHARACTERS_MIN);
  });
}

/** The passwords in a line of a configuration file or in a URL. A plain word is left out, because it is often the name of the user or the database too. */
function passwordsIn(line: string): readonly string[] {
  const assigned =
    /(?:pass(?:word|wd|phrase)?|pwd?|psk|secret|token|key)["']?\s*[=:]\s*(?:"([^"]+)"|'([^']+)'|([^\s"']\S*))/gi;
  return [...line.matchAll(assigned), ...line.matchAll(/:\/\/[^/:@\s]*:([^/@\s]+)@/g)]
    .map((match) => match.slice(1).join(''))
    .filter((value) => value.length >= FIELD_CHARACTERS_MIN && !SETTING.test(value));
}

/**
 * Returns the base64 encodings of a secret: with and without the newline of `echo`, wrapped as by the `base64` command,
 * and at any offset in longer data, such as `user:password`.
 */
function base64FormsOf(secret: string): readonly string[] {
  const whole = [secret, `${secret}\n`].map((text) => Buffer.from(text).toString('base64'));
  const embedded = [0, 1, 2].map((offset) => {
    const bytes = Buffer.from(' '.repeat(offset) + secret);
    return bytes.toString('base64').slice(Math.ceil((offset * 4) / 3), Math.floor((bytes.length * 4) / 3));
  });
  const wrapped = whole.flatMap((text) => text.match(/.{1,76}/g) ?? []);
  return [...whole, ...[...embedded, ...wrapped].filter(({ length }) => length >= LINE_CHARACTERS_MIN)];
}

/**
 * Returns the JSON, URL and base64 encodings of a secret. There are several of each, because encoders escape different
 * characters.
 */
function encodingsOf(secret: string): readonly string[] {
  const hex = (character: string): string => character.charCodeAt(0).toString(16);
  const json = JSON.stringify(secret).slice(1, -1);
  const url = encodeURIComponent(secret);
  const jsons = [/[\u0080-\uffff]/g, /[&<>]/g].map((escaped) =>
    json.replace(escaped, (character) => `\\u${hex(character).padStart(4, '0')}`),
  );
  const strict = url.replace(/[!'()*]/g, (character) => `%${hex(character).toUpperCase()}`);
  return [
    json,
    ...jsons,
    url,
    strict,
    strict.replaceAll('%20', '+'),
    strict.replaceAll('%2F', '/'),
    ...base64FormsOf(secret),
  ];
}

/**
 * The ways in which programs print a secret: as it is, after a shell's word splitting, line by line, and in JSON, URL and base64 encoding. The passwords in it
 * count too, and so do the fields of a JSON object that look private.
 */
export function formsOf(secret: string): readonly string[] {
  if (secret === '') return [];
  const lines = secret
    .split('\n')
    .map((line) => line.trim())
    .filter(({ length }) => length >= LINE_CHARACTERS_MIN);
  const encoded = [secret, ...lines.flatMap(passwordsIn)].flatMap((value) => [value, ...encodingsOf(value)]);
  return [...encoded, secret.trim().replace(/\s+/g, ' '), ...lines, ...privateFieldsOf(secret).flatMap(formsOf)].filter(
    (form) => form !== '',
  );
}

/**
 * Whether a line also occurs in unrelated files: a PEM boundary, a section heading, or a short setting such as `type =
 * s3`.
 */
export function isCommonLine(line: string): boolean {
  // Padded base64 looks like a setting without a value.
  if (line.length % 4 === 0 && /^[\w-]+=$/.test(line)) return false;
  const [, name = '', value = ''] = /^([\w.-]+)(?: ?= ?|: |:$)(.*)$/.exec(line) ?? [];
  if (name === '') return /^(?:-----(?:BEGIN|END) [A-Z\d ]+-----|\[[\w .-]+\])$/.test(line);
  return !PRIVATE_NAME.test(name) && /^(?!.{13})(?:[a-z]+\d?(?:[./-][a-z\d]+)*|\d{0,5})$/.test(value);
}

export class Redactor {
  /** The strings to mask, longest first, so that a secret that contains another is masked whole. */
  #forms: readonly string[] = [];
  readonly #formsBySecret = new Map<string, readonly string[]>();

  add(secret: string): void {
    if (this.#formsBySecret.has(secret)) return;
    this.#formsBySecret.set(secret, formsOf(secret));
    this.#sortForms();
  }

  /** Stops masking a former secret. A form that another secret has too stays masked. */
  remove(secret: string): void {
    if (this.#formsBySecret.delete(secret)) this.#sortForms();
  }

  mask(text: string): string {
    return this.#forms.reduce((masked, form) => masked.replaceAll(form, '***'), text);
  }

  wrap(log: Log): Log {
    return (level, text, data) => {
      if (this.#forms.length === 0) return log(level, text, data);
      const fields = Object.entries(data ?? {}).map(
        ([key, value]) => [key, typeof value === 'string' ? this.mask(value) : value] as const,
      );
      log(level, this.mask(text), Object.fromEntries(fields));
    };
  }

  #sortForms(): void {
    this.#forms = [...new Set([...this.#formsBySecret.values()].flat())].sort((a, b) => b.length - a.length);
  }
}
