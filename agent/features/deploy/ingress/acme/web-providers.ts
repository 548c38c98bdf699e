/** The DNS providers with an HTTP API: Cloudflare (v4), Porkbun (v3) and Duck DNS. */
import * as z from 'zod';
import { systemClock } from '#agent/platform/time/clock.ts';
import { nextBackoffMs } from '#core/time/backoff.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { type DnsProvider, type ProviderOptions, RECORD_TTL_SECONDS } from './provider.ts';
import { plainTokenOf, porkbunKeysOf } from './tokens.ts';
import { retryAfterOf, type WebRequest, webRequest, type WebResponse } from './web-request.ts';

const records = z.array(z.object({ id: z.coerce.string(), name: z.string(), type: z.string(), content: z.string() }));
const cloudflareReply = z.object({
  success: z.boolean(),
  errors: z.array(z.object({ message: z.string() })).nullish(),
  result: z.unknown().optional(),
});
const porkbunReply = z.object({ status: z.string(), message: z.string().optional(), records: records.default([]) });

/**
 * The HTTP status codes that mean a rate limit. Porkbun allows about one request a second, and beyond that responds
 * with 503, or its firewall with 202.
 */
const RATE_LIMITED = [202, 429, 503];
const RETRY_PAUSE_MS_MAX = 5 * MINUTE;

async function requestWithRetries(url: string, request: WebRequest): Promise<WebResponse> {
  for (let pauseMs = 2 * SECOND; ; pauseMs = nextBackoffMs(pauseMs)) {
    const response = await webRequest(url, request);
    pauseMs = Math.max(pauseMs, retryAfterOf(response));
    if (!RATE_LIMITED.includes(response.status) || pauseMs > RETRY_PAUSE_MS_MAX) return response;
    await systemClock.sleep(pauseMs, { signal: request.signal });
  }
}

interface RecordApi {
  /** Lists the DNS records of a name. May return the records of other names too. */
  list(name: string): Promise<z.infer<typeof records>>;
  create(name: string, type: 'A' | 'TXT', content: string): Promise<unknown>;
  delete(id: string): Promise<unknown>;
}

function providerOf(api: RecordApi): DnsProvider {
  const find = async (name: string, ...types: readonly string[]): Promise<z.infer<typeof records>> =>
    (await api.list(name)).filter((each) => each.name === name && types.includes(each.type));
  const findText = async (name: string, value: string): Promise<z.infer<typeof records>> =>
    (await find(name, 'TXT')).filter(({ content }) => content.replaceAll('"', '') === value);
  return {
    // An interrupted order leaves the same value, and both providers refuse a duplicate.
    addText: async (name, value) => {
      if ((await findText(name, value)).length === 0) await api.create(name, 'TXT', value);
    },
    removeText: async (name, value) => {
      for (const { id } of await findText(name, value)) await api.delete(id);
    },
    // Old addresses are deleted last, so that no resolver caches an empty answer.
    setAddresses: async (name, addresses) => {
      const before = await find(name, 'A', 'CNAME', 'ALIAS');
      for (const { id, type } of before) if (type !== 'A') await api.delete(id);
      for (const address of addresses)
        if (!before.some(({ content }) => content === address)) await api.create(name, 'A', address);
      for (const { id, type, content } of before)
        if (type === 'A' && !addresses.includes(content)) await api.delete(id);
    },
  };
}

export async function cloudflare({
  zone,
  token,
  signal,
  endpoint = 'https://api.cloudflare.com/client/v4',
}: ProviderOptions): Promise<DnsProvider> {
  const headers = { authorization: `Bearer ${plainTokenOf(token)}` };
  const call = async (method: string, path: string, json?: object): Promise<unknown> => {
    const response = await requestWithRetries(endpoint + path, { method, headers, json, signal });
    const reply = cloudflareReply.safeParse(response.json).data;
    if (reply?.success === true) return reply.result;
    throw new Error(`Cloudflare refused: ${reply?.errors?.[0]?.message ?? `status ${String(response.status)}`}`);
  };
  const [found] = z.array(z.object({ id: z.string() })).parse(await call('GET', `/zones?name=${zone}`));
  if (found === undefined)
    throw new Error(`Cloudflare shows this token no zone ${zone}; give it Zone Read and DNS Edit for that zone`);
  const path = `/zones/${found.id}/dns_records`;
  return providerOf({
    list: async (name) => records.parse(await call('GET', `${path}?name.exact=${name}`)),
    create: (name, type, content) =>
      call('POST', path, {
        name,
        type,
        content: type === 'TXT' ? `"${content}"` : content,
        ttl: RECORD_TTL_SECONDS,
        proxied: false,
      }),
    delete: (id) => call('DELETE', `${path}/${id}`),
  });
}

export function porkbun({
  zone,
  token,
  signal,
  endpoint = 'https://api.porkbun.com/api/json/v3',
}: ProviderOptions): DnsProvider {
  const keys = porkbunKeysOf(token);
  const call = async (path: string, fields?: object): Promise<z.infer<typeof porkbunReply>> => {
    // A creation that follows another request too soon can also fail with an ordinary error.
    if (fields !== undefined) await systemClock.sleep(SECOND, { signal });
    const response = await requestWithRetries(`${endpoint}/dns/${path}`, {
      method: 'POST',
      json: { ...keys, ...fields },
      signal,
    });
    const reply = porkbunReply.safeParse(response.json).data;
    if (reply?.status === 'SUCCESS') return reply;
    throw new Error(`Porkbun refused: ${reply?.message ?? `status ${String(response.status)}`}`);
  };
  return providerOf({
    list: async () => (await call(`retrieve/${zone}`)).records,
    // The default TTL is the lowest that Porkbun allows.
    create: (name, type, content) => call(`create/${zone}`, { name: name.slice(0, -zone.length - 1), type, content }),
    delete: (id) => call(`delete/${zone}/${id}`),
  });
}

/**
 * Returns the provider for Duck DNS, where NAME.duckdns.org and all names below it share one address and one TXT value.
 */
export function duckdns({ token, signal, endpoint = 'https://www.duckdns.org' }: ProviderOptions): DnsProvider {
  const update = async (name: string, fields: Readonly<Record<string, string>>): Promise<void> => {
    const query = new URLSearchParams({ domains: name.split('.').at(-3) ?? '', token: plainTokenOf(token), ...fields });
    const { status, text } = await requestWithRetries(`${endpoint}/update?${query.toString()}`, { signal });
    if (text.startsWith('OK')) return;
    throw new Error(
      `Duck DNS refused: ${text.startsWith('KO') ? 'the token is wrong, or the domain is not yours' : `status ${String(status)}`}`,
    );
  };
  return {
    addText: (name, txt) => update(name, { txt }),
    removeText: (name, txt) => update(name, { txt, clear: 'true' }),
    setAddresses: async (name, [ip]) => {
      if (ip !== undefined) await update(name, { ip });
    },
  };
}
