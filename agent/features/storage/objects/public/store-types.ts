import type { ObjectInfo } from './object-info.ts';
import type { Page } from './catalog-entry.ts';
import { SYSTEM_PREFIX } from './version.ts';

export interface ObjectPage extends Omit<Page, 'entries'> {
  readonly objects: readonly ObjectInfo[];
}

export interface UploadId {
  readonly name: string;
  readonly upload: string;
}

export interface Part {
  readonly number: number;
  readonly etag: string;
}

/** A name that users cannot see, for a feature's own records. */
export function systemName(path: string): string {
  return SYSTEM_PREFIX + path;
}

/**
 * The prefix of the records, named `VERSION/FIELD`, that hold later changes of a version's tags or ACL. Versions
 * themselves are immutable.
 */
export const AMENDMENTS = systemName('s3/amendments/');

/**
 * The prefix of the records of S3 bucket settings, followed by `BUCKET/SETTING`. The value is in the record's
 * attributes.
 */
export const BUCKET_SETTINGS = systemName('s3/settings/');
