/** Where and how a listener binds: the schema for API methods, and what to tell the user. */
import * as z from 'zod';
import { HTTP_LIMITS } from './limits.ts';

const pem = z.string().max(HTTP_LIMITS.pemBytesMax);
const hostName = z.string().min(1).max(253);

const listenInput = z.object({
  host: hostName,
  /** The TCP port to listen on; 0 takes any free port. */
  port: z.int().min(0).max(65_535),
  tls: z
    .union([z.enum(['off', 'self-signed']), z.object({ cert: pem, key: pem })])
    .optional()
    .describe('default: `off` on loopback, otherwise `self-signed`'),
  allowedHosts: z.array(hostName).max(32).default([]),
});
export const listenSchema = listenInput.transform((listen): ListenSettings => ({
  ...listen,
  tls: listen.tls ?? (isLoopback(listen.host) ? 'off' : 'self-signed'),
}));

/** Returns the listen settings without the TLS private key, for a plan, which needs to know only whether TLS is on. */
export function withoutPrivateKey(listen: z.input<typeof listenSchema>): z.input<typeof listenSchema> {
  return typeof listen.tls === 'object' ? { ...listen, tls: 'self-signed' } : listen;
}

export interface ListenSettings {
  readonly host: string;
  readonly port: number;
  readonly tls: 'off' | 'self-signed' | { readonly cert: string; readonly key: string };
  readonly allowedHosts: readonly string[];
}

export const listenerSchema = z.object({
  /** One URL for each address that the listener serves, without a trailing slash. */
  urls: z.array(z.string()),
  /** SHA-256 of the certificate, as browsers show it; null without TLS. */
  fingerprint: z.string().nullable(),
  /** The certificate as PEM, for a client's CA file. Null without TLS. */
  certificate: z.string().nullable(),
});

export type ListenerInfo = z.infer<typeof listenerSchema>;

export const endpointStatusSchema = listenerSchema.extend({
  enabled: z.boolean(),
  /** Why an enabled endpoint is not listening. */
  error: z.string().nullable(),
});

export type EndpointStatus = z.infer<typeof endpointStatusSchema>;

export function isLoopback(host: string): boolean {
  return host === 'localhost' || host === '::1' || /^127(\.\d+){3}$/.test(host);
}

/** What to tell the user besides the address: the fingerprint to compare, or that traffic is not encrypted. */
export function securityNotes({
  urls,
  fingerprint,
}: Pick<ListenerInfo, 'fingerprint'> & { readonly urls: readonly string[] }): readonly string[] {
  if (fingerprint !== null) return [`Certificate fingerprint (SHA-256): ${fingerprint}`];
  const isExposed = urls.some((url) => !isLoopback(new URL(url).hostname.replace(/^\[|\]$/g, '')));
  return isExposed ? ['Warning: TLS is off, so anyone on the network can read the traffic and its credentials.'] : [];
}
