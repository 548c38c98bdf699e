/** All buckets and objects have one owner. */
import { notImplemented } from './public/s3-error.ts';

export const OWNER = { ID: 'robonet', DisplayName: 'robonet' };

/** Whether a canned ACL makes a bucket or object public. Throws for an unsupported ACL. */
export function isPublicAcl(acl = ''): boolean {
  if (acl === 'public-read') return true;
  if (['', 'private', 'bucket-owner-read', 'bucket-owner-full-control'].includes(acl)) return false;
  throw notImplemented(`the ACL ${acl}; use private or public-read`);
}
