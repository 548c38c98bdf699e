/** A bucket's lifecycle configuration. `expiry.ts` applies it. */
import { randomUUID } from 'node:crypto';
import type { XmlElement } from '@rgrove/parse-xml';
import { changeSetting, settingOf } from './public/bucket-settings.ts';
import type { ExpiryRule } from './public/settings-schema.ts';
import { type Reply, type S3Request, xmlReply } from './request.ts';
import { notImplemented, S3Error } from './public/s3-error.ts';
import { tagFields, tagsIn } from './tags.ts';
import { childrenOf, type Fields, numberOf, readXml, textOf } from './xml.ts';

const CONDITIONS = ['Prefix', 'Tag', 'ObjectSizeGreaterThan', 'ObjectSizeLessThan'];
/**
 * The supported child elements of each element of a lifecycle rule. Expiry at a date is not supported, because one
 * wrong clock would delete data.
 */
const SUPPORTED: Readonly<Record<string, readonly string[]>> = {
  Rule: [
    'ID',
    'Status',
    'Prefix',
    'Filter',
    'Expiration',
    'NoncurrentVersionExpiration',
    'AbortIncompleteMultipartUpload',
  ],
  Filter: [...CONDITIONS, 'And'],
  And: CONDITIONS,
  Tag: ['Key', 'Value'],
  Expiration: ['Days', 'ExpiredObjectDeleteMarker'],
  NoncurrentVersionExpiration: ['NoncurrentDays', 'NewerNoncurrentVersions'],
  AbortIncompleteMultipartUpload: ['DaysAfterInitiation'],
};

export function getExpiryRules({ store, bucket }: S3Request): Reply {
  const rules = settingOf(store, bucket, 'expiry');
  if (rules === undefined)
    throw new S3Error('NoSuchLifecycleConfiguration', 'The bucket has no lifecycle configuration.');
  return xmlReply('LifecycleConfiguration', { Rule: rules.map(fieldsOf) });
}

/** Handles PUT and DELETE of a bucket's lifecycle rules. */
export async function changeExpiryRules(request: S3Request): Promise<Reply> {
  const rules =
    request.method === 'PUT'
      ? childrenOf(readXml(await request.text(), 'LifecycleConfiguration'), 'Rule').map(ruleOf)
      : undefined;
  if (rules !== undefined && new Set(rules.map(({ id }) => id)).size < Math.max(1, rules.length))
    throw new S3Error('InvalidArgument', 'Give at least one rule, and each its own ID.');
  await changeSetting(request.store, request.bucket, 'expiry', rules);
  return { status: rules === undefined ? 204 : 200 };
}

function checkElements(parent: XmlElement): void {
  const children = childrenOf(parent);
  for (const child of children) {
    if (SUPPORTED[parent.name]?.includes(child.name) !== true)
      throw notImplemented(`${child.name} in a lifecycle rule's ${parent.name}`);
    if (child.name !== 'Tag' && childrenOf(parent, child.name).length > 1)
      throw new S3Error('MalformedXML', `${child.name} is given twice.`);
    checkElements(child);
  }
  const has = (name: string): boolean => children.some((child) => child.name === name);
  if ((has('And') && children.length > 1) || (has('Filter') && has('Prefix')))
    throw new S3Error('MalformedXML', 'Put all conditions of a rule into one Filter or And.');
}

function ruleOf(rule: XmlElement): ExpiryRule {
  checkElements(rule);
  const part = (name: string, parent = rule): XmlElement => childrenOf(parent, name)[0] ?? parent;
  const filter = part('And', part('Filter'));
  const expiration = part('Expiration');
  const noncurrent = part('NoncurrentVersionExpiration');
  const status = textOf(rule, 'Status');
  if (status !== 'Enabled' && status !== 'Disabled')
    throw new S3Error('MalformedXML', 'Status must be Enabled or Disabled.');
  const actions = {
    days: numberOf(expiration, 'Days'),
    removesMarkers: textOf(expiration, 'ExpiredObjectDeleteMarker') === 'true' || undefined,
    noncurrentDays: numberOf(noncurrent, 'NoncurrentDays'),
    uploadDays: numberOf(part('AbortIncompleteMultipartUpload'), 'DaysAfterInitiation'),
  };
  if (Object.values(actions).includes(0) || Object.values(actions).every((value) => value === undefined))
    throw new S3Error('InvalidArgument', 'A rule needs an action, after at least 1 day.');
  const conditions = {
    tags: tagsIn(filter),
    largerThan: numberOf(filter, 'ObjectSizeGreaterThan'),
    smallerThan: numberOf(filter, 'ObjectSizeLessThan'),
  };
  if (
    (actions.uploadDays ?? actions.removesMarkers) !== undefined &&
    (conditions.tags[0] ?? conditions.largerThan ?? conditions.smallerThan) !== undefined
  )
    throw new S3Error('InvalidRequest', 'Uploads and delete markers can be chosen only by prefix.');
  return {
    id: textOf(rule, 'ID') || randomUUID(),
    isEnabled: status === 'Enabled',
    prefix: textOf(filter, 'Prefix') ?? '',
    noncurrentKept: numberOf(noncurrent, 'NewerNoncurrentVersions'),
    ...conditions,
    ...actions,
  };
}

function fieldsOf(rule: ExpiryRule): Fields {
  const ifAny = (fields: Fields): Fields | undefined =>
    Object.values(fields).some((value) => value !== undefined) ? fields : undefined;
  const count = [rule.prefix || undefined, rule.largerThan, rule.smallerThan, ...rule.tags].filter(
    (each) => each !== undefined,
  ).length;
  const filter = {
    Prefix: rule.prefix || (count === 0 ? '' : undefined),
    Tag: tagFields(rule.tags),
    ObjectSizeGreaterThan: rule.largerThan,
    ObjectSizeLessThan: rule.smallerThan,
  };
  return {
    ID: rule.id,
    Status: rule.isEnabled ? 'Enabled' : 'Disabled',
    Filter: count > 1 ? { And: filter } : filter,
    Expiration: ifAny({ Days: rule.days, ExpiredObjectDeleteMarker: rule.removesMarkers }),
    NoncurrentVersionExpiration: ifAny({
      NoncurrentDays: rule.noncurrentDays,
      NewerNoncurrentVersions: rule.noncurrentKept,
    }),
    AbortIncompleteMultipartUpload: ifAny({ DaysAfterInitiation: rule.uploadDays }),
  };
}
