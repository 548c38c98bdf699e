/** Which web pages may use a bucket from a browser. CORS grants no access: such requests still need a signature or a public object. */
import type { IncomingMessage } from 'node:http';
import type { ObjectStore } from '#agent/features/storage/objects/public/interface.ts';
import { changeSetting, settingOf } from './public/bucket-settings.ts';
import type { CorsRule } from './public/settings-schema.ts';
import { type Reply, type S3Request, xmlReply } from './request.ts';
import { S3Error } from './public/s3-error.ts';
import { childrenOf, numberOf, readXml, textOf } from './xml.ts';

const METHODS = ['GET', 'HEAD', 'PUT', 'POST', 'DELETE'];

export function getCors({ store, bucket }: S3Request): Reply {
  const rules = settingOf(store, bucket, 'cors');
  if (rules === undefined) throw new S3Error('NoSuchCORSConfiguration', 'The bucket has no CORS configuration.');
  return xmlReply('CORSConfiguration', {
    CORSRule: rules.map((rule) => ({
      ID: rule.id,
      AllowedOrigin: rule.origins,
      AllowedMethod: rule.methods,
      AllowedHeader: rule.headers,
      ExposeHeader: rule.exposed,
      MaxAgeSeconds: rule.maxAge,
    })),
  });
}

/** Handles PUT and DELETE of a bucket's CORS rules. */
export async function changeCors(request: S3Request): Promise<Reply> {
  const rules = request.method === 'PUT' ? rulesOf(await request.text()) : undefined;
  await changeSetting(request.store, request.bucket, 'cors', rules);
  return { status: rules === undefined ? 204 : 200 };
}

function rulesOf(text: string): CorsRule[] {
  const rules = childrenOf(readXml(text, 'CORSConfiguration'), 'CORSRule').map((rule) => {
    const all = (name: string): string[] => childrenOf(rule, name).map((child) => child.text.trim());
    const lists = {
      origins: all('AllowedOrigin'),
      methods: all('AllowedMethod'),
      headers: all('AllowedHeader'),
      exposed: all('ExposeHeader'),
    };
    return { id: textOf(rule, 'ID'), ...lists, maxAge: numberOf(rule, 'MaxAgeSeconds') };
  });
  if (rules.length === 0 || rules.some(({ origins, methods }) => origins.length === 0 || methods.length === 0))
    throw new S3Error('MalformedXML', 'Give at least one CORSRule, each with an AllowedOrigin and an AllowedMethod.');
  for (const { origins, methods, headers, exposed } of rules) {
    const wrong = [
      ...methods.filter((method) => !METHODS.includes(method)),
      ...[...origins, ...headers].filter((pattern) => pattern.split('*').length > 2),
      ...exposed.filter((name) => !/^[\w*-]+$/.test(name)),
    ];
    if (wrong.length > 0)
      throw new S3Error(
        'InvalidRequest',
        `${wrong.join(', ')} cannot be used. Methods are ${METHODS.join(', ')}, and a pattern has at most one *.`,
      );
  }
  return rules;
}

function matches(pattern: string, text: string): boolean {
  const [start = '', end] = pattern.split('*');
  return end === undefined
    ? text === start
    : text.length >= start.length + end.length && text.startsWith(start) && text.endsWith(end);
}

/** Returns the CORS response headers for a request, or undefined if no rule of the bucket allows it. */
export function corsHeaders(
  store: ObjectStore,
  bucket: string,
  { method: own = '', headers: given }: IncomingMessage,
): Record<string, string> | undefined {
  const { origin, 'access-control-request-method': method = own, 'access-control-request-headers': names = '' } = given;
  if (origin === undefined) return undefined;
  const asked = names.toLowerCase().match(/[^\s,]+/g) ?? [];
  const rule = settingOf(store, bucket, 'cors')?.find(
    ({ origins, methods, headers }) =>
      origins.some((pattern) => matches(pattern, origin)) &&
      methods.includes(method) &&
      asked.every((name) => headers.some((pattern) => matches(pattern.toLowerCase(), name))),
  );
  return (
    rule && {
      ...(rule.origins.includes('*')
        ? { 'access-control-allow-origin': '*' }
        : { 'access-control-allow-origin': origin, 'access-control-allow-credentials': 'true' }),
      'access-control-allow-methods': rule.methods.join(', '),
      ...(asked.length > 0 && { 'access-control-allow-headers': asked.join(', ') }),
      ...(rule.exposed.length > 0 && { 'access-control-expose-headers': rule.exposed.join(', ') }),
      ...(rule.maxAge !== undefined && { 'access-control-max-age': String(rule.maxAge) }),
    }
  );
}
