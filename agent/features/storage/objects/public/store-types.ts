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

/** Versions are immutable, so a later change of tags or ACL is a record named `VERSION/FIELD` below this. */
export const AMENDMENTS = systemName('s3/amendments/');

/** Followed by `BUCKET/SETTING`. The value is in the record's attributes. */
export const BUCKET_SETTINGS = systemName('s3/settings/');
