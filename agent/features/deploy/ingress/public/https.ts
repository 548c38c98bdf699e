/** The names that the commands and the proxies share for mesh-wide HTTPS. */

/** The path, under every host of the proxy, of the page from which a client installs the local authority. */
export const TRUST_PATH = '/.well-known/robonet/trust';
/** The name of the secret with the local authority's certificate and key, as PEM. */
export const AUTHORITY_SECRET = 'https.local';
/**
 * The name of the secret with the DNS token and the ACME account key, as JSON. Its readers renew the domain's
 * certificate.
 */
export const DNS_SECRET = 'https.dns';
/** The private IPv4 networks of RFC 1918. */
export const PRIVATE_NETWORKS = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'] as const;
/**
 * The domains and networks for which the local authority can sign. An existing authority may
 * lack the networks.
 */
export const LOCAL_SCOPE = ['local', 'internal', ...PRIVATE_NETWORKS] as const;
export const DNS_PROVIDERS = ['cloudflare', 'porkbun', 'duckdns', 'rfc2136', 'script'] as const;
export const RECORD_MODES = ['auto', 'replace', 'manual'] as const;
