/** Masks known secrets in text. */
import type { Log } from '#core/log/log.ts';

/** Shorter lines of a multi-line secret, such as `}`, are too common to mask. */
const LINE_CHARACTERS_MIN = 8;

export class Redactor {
  /** Longest first, so that a secret that contains another is masked whole. */
  #forms: readonly string[] = [];

  /** Covers the value, each of its lines, and its JSON, URL and base64 forms. */
  add(secret: string): void {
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
