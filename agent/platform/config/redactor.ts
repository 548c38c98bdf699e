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

export class Redactor {
  /** Longest first, so that a secret that contains another is masked whole. */
  #forms: readonly string[] = [];

  /** Covers the value, each of its lines, and its JSON, URL and base64 forms; in a JSON object, also the fields that look private. */
  add(secret: string): void {
    for (const field of privateFieldsOf(secret)) this.add(field);
    const lines = secret.split(/\r?\n/).filter((line) => line.trim().length >= LINE_CHARACTERS_MIN);
    const encoded = [JSON.stringify(secret).slice(1, -1), encodeURIComponent(secret), Buffer.from(secret).toString('base64')];
    this.#forms = [...new Set([...this.#forms, secret, ...lines, ...encoded])].filter((form) => form !== '').sort((a, b) => b.length - a.length);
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
