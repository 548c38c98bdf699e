/** The two ACLs that exist: private, and readable without a key. A public bucket can be listed, and a public object downloaded. */
import { amend, amended } from './attributes.ts';
import { changeSetting, settingOf } from './public/bucket-settings.ts';
import { isPublicAcl, OWNER } from './ownership.ts';
import { type Reply, type S3Request, xmlReply } from './request.ts';
import { notImplemented } from './public/s3-error.ts';
import { find } from './versions.ts';
import { childrenOf, type Fields, readXml, textOf } from './xml.ts';

const EVERYONE = 'http://acs.amazonaws.com/groups/global/AllUsers';

export function getAcl({ store, bucket, key, name, query }: S3Request): Reply {
  const isPublic =
    key === ''
      ? settingOf(store, bucket, 'isPublic')
      : amended(store, find(store, name, query.get('versionId')), 'isPublic');
  const grant = (type: string, grantee: Fields, Permission: string): Fields => ({
    [`Grantee xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:type="${type}"`]: grantee,
    Permission,
  });
  const grants = [
    grant('CanonicalUser', OWNER, 'FULL_CONTROL'),
    ...(isPublic === true ? [grant('Group', { URI: EVERYONE }, 'READ')] : []),
  ];
  return xmlReply('AccessControlPolicy', { Owner: OWNER, AccessControlList: { Grant: grants } });
}

export async function putAcl(request: S3Request): Promise<Reply> {
  const { store, bucket, key, name, query, headers } = request;
  const text = await request.text();
  const isPublic = headers.has('x-amz-acl') ? isPublicAcl(headers.get('x-amz-acl')) : isPublicPolicy(text);
  if (key === '') await changeSetting(store, bucket, 'isPublic', isPublic || undefined);
  else await amend(store, find(store, name, query.get('versionId')), 'isPublic', isPublic);
  return {};
}

function isPublicPolicy(text: string): boolean {
  const grants = childrenOf(readXml(text, 'AccessControlPolicy'), 'AccessControlList').flatMap((list) =>
    childrenOf(list, 'Grant'),
  );
  const others = grants.filter((grant) =>
    childrenOf(grant, 'Grantee').some((grantee) => textOf(grantee, 'ID') !== OWNER.ID),
  );
  for (const grant of others)
    if (
      textOf(grant, 'Permission') !== 'READ' ||
      childrenOf(grant, 'Grantee').some((grantee) => textOf(grantee, 'URI') !== EVERYONE)
    )
      throw notImplemented('grants other than reading for everyone');
  return others.length > 0;
}

/**
 * Whether a request without a key may read the bucket or object. For a missing object the bucket's ACL decides, so only
 * a listable bucket reveals which keys are missing.
 */
export function isPublic({ store, bucket, key, name }: S3Request): boolean {
  const object = key === '' ? undefined : store.stat(name);
  return (object === undefined ? settingOf(store, bucket, 'isPublic') : amended(store, object, 'isPublic')) === true;
}
