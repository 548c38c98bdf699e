/** The stored settings and state of mesh-wide HTTPS. */
import { X509Certificate } from 'node:crypto';
import * as z from 'zod';
import { DNS_PROVIDERS, RECORD_MODES } from './public/https.ts';
import { domainName } from './public/publish-spec.ts';

export const keyKind = z.enum(['local', 'domain']);
export type KeyKind = z.infer<typeof keyKind>;

function isCertificate(text: string): boolean {
  try {
    return new X509Certificate(text).raw.length > 0 && !text.includes('PRIVATE KEY');
  } catch {
    return false;
  }
}

const pem = z.string().max(4_096).refine(isCertificate, { error: 'expected a PEM certificate, without a key' });

export const localSettings = z.object({ certificate: pem });

export const domainSettings = z.object({
  domain: domainName.max(200),
  provider: z.enum(DNS_PROVIDERS),
  endpoint: z
    .string()
    .max(256)
    .optional()
    .describe("the server for rfc2136, the script's path, or another URL of the provider's API"),
  resolver: z
    .string()
    .max(64)
    .optional()
    .describe("the DNS server on which records are checked; default: the zone's own"),
  directory: z
    .url({ protocol: /^https$/ })
    .max(256)
    .describe('of the ACME server'),
  directoryCa: pem.optional().describe('verifies a private ACME server'),
  email: z.email().max(256).optional(),
  record: z.enum(RECORD_MODES).describe('whether the mesh keeps the address record, and may replace a foreign one'),
  reissue: z.string().max(32).optional().describe('a new value replaces the certificate and its key at once'),
});
export type DomainSettings = z.infer<typeof domainSettings>;

/**
 * The content of the secret `https.dns`. `audience` keeps the token from being sent to another provider than it was
 * given for.
 */
export const dnsSecret = z.object({ audience: z.string(), token: z.string(), accountKey: z.string() });
export const audienceOf = ({ provider, endpoint = '' }: DomainSettings): string => `${provider} ${endpoint}`;

/** The state of the certificate's renewal, as a renewing node reports it to the other nodes. */
export const renewalRecord = z.object({
  /** The revision of the settings that `step`, `failure` and `recordFailure` refer to. */
  revision: z.int(),
  step: z.string().optional(),
  failure: z.object({ text: z.string(), count: z.int(), at: z.number(), retryAt: z.number() }).optional(),
  /** The certificate that the node can share. A higher `generation` is newer, regardless of the clocks. */
  issued: z.object({ fingerprint: z.string(), generation: z.int() }).optional(),
  /** The addresses that the node last wrote to the DNS record. */
  addresses: z.array(z.string()).readonly().optional(),
  recordFailure: z.string().optional(),
});
export type RenewalRecord = z.infer<typeof renewalRecord>;

/** A chain with its private key. `order` identifies the settings for which it was issued. */
export const keyBundle = z.object({ pem: z.string().max(32_768), order: z.string().max(600), generation: z.int() });
export type KeyBundle = z.infer<typeof keyBundle>;
export const orderOf = ({ domain, directory, reissue = '' }: DomainSettings): string =>
  `${domain} ${directory} ${reissue}`;

const serving = z.array(z.string()).describe('the online nodes that serve it');

export const httpsView = z.strictObject({
  local: z
    .strictObject({
      certificate: z.string(),
      fingerprint: z.string().describe('SHA-256'),
      link: z.string().nullable().describe('the page from which a device installs it'),
      nodes: serving,
    })
    .nullable(),
  domain: z
    .strictObject({
      settings: domainSettings,
      isIssued: z.boolean().describe('whether the certificate is for the present settings'),
      expiresAt: z.number().nullable().describe('milliseconds since 1970'),
      renewers: z.array(z.string()),
      step: z.string().nullable().describe('what the renewing node is doing'),
      failure: z.string().nullable(),
      addresses: z.array(z.string()).describe('where *.DOMAIN should lead'),
      recordFailure: z.string().nullable(),
      nodes: serving,
    })
    .nullable(),
  keyNodes: z.array(z.string()).describe('the nodes for which a new secret is encrypted by default'),
  problems: z.array(z.string()),
});
export type HttpsView = z.infer<typeof httpsView>;
