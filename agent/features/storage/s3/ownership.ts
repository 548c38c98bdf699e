/** All buckets and objects have one owner. */
import { notImplemented } from './public/s3-error.ts';

export const OWNER = { ID: 'robonet', DisplayName: 'robonet' };

/** Reads a canned ACL. */
export function isPublicAcl(acl = ''): boolean {
  if (acl === 'public-read') return true;
  if (['', 'private', 'bucket-owner-read', 'bucket-owner-full-control'].includes(acl)) return false;
  throw notImplemented(`the ACL ${acl}; use private or public-read`);
}
