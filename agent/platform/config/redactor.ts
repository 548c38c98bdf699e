/** Masks known secrets in text. */
import type { Log } from '#core/log/log.ts';

/** Shorter lines of a multi-line secret, such as `}`, are too common to mask. */
const LINE_CHARACTERS_MIN = 8;
const FIELD_CHARACTERS_MIN = 6;

const PRIVATE_NAME = /pass|pwd|pw(?![a-z])|psk|secret|token|key|salt|cred|auth(?![a-z])|webhook|dsn/i;
/** Words and numbers with separators, as in a time zone, a size, a host name or a URL without credentials; or a path. */
const SETTING = /^(?:(?:[A-Z]?[a-z]+|[A-Z]+|v?\d{1,5}[KMGkmg]?[Bb]?)(?:[ ,./:@_-]+|$))+$|^\.?\/[\w./ -]*$/;

/** A secret with many values, such as an app's, also holds settings like `production`, which must stay readable. Anything else is private. */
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

/**
 * The ways in which programs print a secret: as it is, after a shell's word splitting, line by line, and in JSON, URL and base64 encoding. In a JSON object,
 * the fields that look private count too.
 */
export function formsOf(secret: string): readonly string[] {
  const lines = secret
    .split('\n')
    .map((line) => line.trim())
    .filter(({ length }) => length >= LINE_CHARACTERS_MIN);
  const encoded = [JSON.stringify(secret).slice(1, -1), encodeURIComponent(secret), Buffer.from(secret).toString('base64')];
  return [secret, secret.trim().replace(/\s+/g, ' '), ...lines, ...encoded, ...privateFieldsOf(secret).flatMap(formsOf)].filter((form) => form !== '');
}

/** A line that unrelated files have too: a PEM boundary, a section heading, or a short setting such as `type = s3`. */
export function isCommonLine(line: string): boolean {
  const [, name = '', value = ''] = /^([\w.-]+)(?: ?= ?|: |:$)(.*)$/.exec(line) ?? [];
  if (name === '') return /^(?:-----(?:BEGIN|END) [A-Z\d ]+-----|\[[\w .-]+\])$/.test(line);
  return !PRIVATE_NAME.test(name) && /^(?!.{13})(?:[a-z]+\d?(?:[./-][a-z\d]+)*|\d{0,5})$/.test(value);
}

export class Redactor {
  /** Longest first, so that a secret that contains another is masked whole. */
  #forms: readonly string[] = [];

  add(secret: string): void {
    this.#forms = [...new Set([...this.#forms, ...formsOf(secret)])].sort((a, b) => b.length - a.length);
  }

  mask(text: string): string {
    return this.#forms.reduce((masked, form) => masked.replaceAll(form, '***'), text);
  }

  wrap(log: Log): Log {
    return (level, text, data) => {
      if (this.#forms.length === 0) return log(level, text, data);
      const fields = Object.entries(data ?? {}).map(([key, value]) => [key, typeof value === 'string' ? this.mask(value) : value] as const);
      log(level, this.mask(text), Object.fromEntries(fields));
    };
  }
}
