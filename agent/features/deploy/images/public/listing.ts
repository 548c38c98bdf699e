/**
 * What `app up` uploads for a build: a tar archive with the files that the builder lacks, and then a listing of all
 * files. Paths start with the number of their context, which is 0 for the main one.
 */
export const LISTING_NAME = 'listing.json';
/** The usual size of an entry of the listing, without its path. */
export const LISTED_BYTES = 90;

/**
 * A folder comes before its entries. `detail` is a link's target, the cause for which an entry is unreadable, or a stamp
 * that differs whenever a file's content may differ.
 */
export type ListedFile = readonly [
  path: string,
  type: 'file' | 'directory' | 'symlink' | 'unreadable',
  mode: number,
  modifiedSeconds: number,
  size: number,
  detail: string,
];
