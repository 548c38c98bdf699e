/** The path and query of a request. */
import { S3Error } from './public/s3-error.ts';

export interface Target {
  /** The decoded path segments. `..` is ordinary text here, as in S3. */
  readonly segments: readonly string[];
  readonly query: ReadonlyMap<string, string>;
}

export function parseTarget(url: string): Target {
  const [, path = '', search = ''] = /^\/?([^?]*)\??(.*)$/s.exec(url) ?? [];
  const query = new Map<string, string>();
  for (const pair of search.split('&').filter((text) => text !== '')) {
    const [name = '', ...value] = pair.replaceAll('+', ' ').split('=').map(decode);
    if (query.has(name)) throw new S3Error('InvalidArgument', `The parameter ${name} is given twice.`);
    query.set(name, value.join('='));
  }
  return { segments: path.split('/').map(decode), query };
}

/** Percent-encodes everything but letters, digits and `-._~`. */
export function encode(text: string): string {
  return encodeURIComponent(text).replaceAll(/[!'()*]/g, (mark) => `%${mark.charCodeAt(0).toString(16).toUpperCase()}`);
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw new S3Error('InvalidURI', 'The URI is not percent-encoded UTF-8.');
  }
}
