import { constants } from 'node:fs';
import type { ObjectInfo } from './object-info.ts';

/** The largest accepted date in seconds since 1970: the year 10000. A larger value must have another unit. */
const SECONDS_MAX = 253_402_300_800;

export interface Attributes {
  readonly mode: number | undefined;
  readonly mtimeMs: number | undefined;
}

export function parse(mode = '', mtime = ''): Attributes {
  const isTime = /^-?\d+(?:\.\d+)?$/.test(mtime) && Math.abs(Number(mtime)) < SECONDS_MAX;
  return {
    mode: /^[0-7]{1,7}$/.test(mode) ? Number.parseInt(mode, 8) : undefined,
    mtimeMs: isTime ? 1_000 * Number(mtime) : undefined,
  };
}

export function attributesOf({ metadata }: Pick<ObjectInfo, 'metadata'>): Attributes {
  return parse(metadata['mode'], metadata['mtime']);
}

export function isLink(object: Pick<ObjectInfo, 'metadata'>): boolean {
  return ((attributesOf(object).mode ?? 0) & constants.S_IFMT) === constants.S_IFLNK;
}

export function isFolderMarker({ name }: Pick<ObjectInfo, 'name'>): boolean {
  return name.endsWith('/');
}
