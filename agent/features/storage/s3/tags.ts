/** Tags of objects and buckets. */
import type { XmlElement } from '@rgrove/parse-xml';
import { amend, amended, type Tags } from './attributes.ts';
import { changeSetting, settingOf } from './public/bucket-settings.ts';
import { S3_LIMITS as LIMITS } from './public/limits.ts';
import { type Reply, type S3Request, xmlReply } from './request.ts';
import { S3Error } from './public/s3-error.ts';
import { find, versionIdOf } from './versions.ts';
import { childrenOf, type Fields, readXml, textOf } from './xml.ts';

function checked(tags: Tags, countMax: number): Tags {
  const isTooLong = tags.some(
    ([key, value]) => key === '' || key.length > LIMITS.tagKeyMax || value.length > LIMITS.tagValueMax,
  );
  if (isTooLong || tags.length > countMax || new Map(tags).size < tags.length)
    throw new S3Error(
      'InvalidTag',
      `Give at most ${countMax} tags, with distinct keys of up to ${LIMITS.tagKeyMax} characters and values of up to ${LIMITS.tagValueMax}.`,
    );
  return tags.toSorted(([a], [b]) => (a < b ? -1 : 1));
}

export const tagsIn = (parent: XmlElement): Tags =>
  childrenOf(parent, 'Tag').map((tag) => [textOf(tag, 'Key') ?? '', textOf(tag, 'Value') ?? '']);
export const tagFields = (tags: Tags): Fields[] => tags.map(([Key, Value]) => ({ Key, Value }));

export function tagsOfHeader(header: string | undefined): Tags | undefined {
  return header ? checked([...new URLSearchParams(header)], LIMITS.objectTagsMax) : undefined;
}

export function tagsOfXml(text: string, countMax: number = LIMITS.objectTagsMax): Tags {
  return checked(childrenOf(readXml(text, 'Tagging'), 'TagSet').flatMap(tagsIn), countMax);
}

export function getObjectTags({ store, name, query }: S3Request): Reply {
  const object = find(store, name, query.get('versionId'));
  return xmlReply(
    'Tagging',
    { TagSet: { Tag: tagFields(amended(store, object, 'tags') ?? []) } },
    { 'x-amz-version-id': versionIdOf(store, object) },
  );
}

/** Handles PUT and DELETE of an object's tags. */
export async function changeObjectTags(request: S3Request): Promise<Reply> {
  const { store, name, query, method } = request;
  const object = find(store, name, query.get('versionId'));
  await amend(store, object, 'tags', method === 'PUT' ? tagsOfXml(await request.text()) : []);
  return { status: method === 'PUT' ? 200 : 204, headers: { 'x-amz-version-id': versionIdOf(store, object) } };
}

export function getBucketTags({ store, bucket }: S3Request): Reply {
  const tags = settingOf(store, bucket, 'tags');
  if (tags === undefined) throw new S3Error('NoSuchTagSet', 'The bucket has no tags.');
  return xmlReply('Tagging', { TagSet: { Tag: tagFields(tags) } });
}

/** Handles PUT and DELETE of a bucket's tags. */
export async function changeBucketTags(request: S3Request): Promise<Reply> {
  await changeSetting(
    request.store,
    request.bucket,
    'tags',
    request.method === 'PUT' ? tagsOfXml(await request.text(), LIMITS.bucketTagsMax) : undefined,
  );
  return { status: 204 };
}
