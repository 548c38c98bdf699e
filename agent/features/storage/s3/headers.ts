/** Headers that would change the outcome, and that no operation supports. Other unknown headers are ignored, as S3 does. */
import { CHECKSUMS } from './checksums.ts';
import { OWNER } from './ownership.ts';
import { notImplemented } from './public/s3-error.ts';

/**
 * The prefixes of unsupported headers, each with the values that are accepted because they request what the store does
 * anyway.
 */
const UNSUPPORTED: Readonly<Record<string, readonly string[]>> = {
  'x-amz-server-side-encryption': [],
  'x-amz-copy-source-server-side-encryption': [],
  'x-amz-grant-': [],
  'x-amz-object-lock-': ['off'],
  'x-amz-bucket-object-lock-': ['false'],
  'x-amz-storage-class': ['standard'],
  'x-amz-object-ownership': ['bucketownerpreferred', 'objectwriter'],
  'x-amz-expected-bucket-owner': [OWNER.ID],
  'x-amz-source-expected-bucket-owner': [OWNER.ID],
  'x-amz-website-redirect-location': [],
  'x-amz-write-offset-bytes': [],
  'x-amz-rename-source': [],
  'x-amz-if-': [],
  'x-amz-mfa': [],
};

export function refuseUnsupported(headers: ReadonlyMap<string, string>): void {
  for (const [name, value] of headers) {
    if (!name.startsWith('x-amz-') || value === '') continue;
    const harmless = Object.entries(UNSUPPORTED).find(([start]) => name.startsWith(start))?.[1];
    const isUnknownChecksum = /^x-amz-checksum-(?!(?:mode|type|algorithm)$)/.test(name) && !CHECKSUMS.has(name);
    if (isUnknownChecksum || harmless?.includes(value.toLowerCase()) === false)
      throw notImplemented(`the header ${name}`);
  }
}
