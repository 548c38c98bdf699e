/** The names that the commands and the proxies share for mesh-wide HTTPS. */

/** Under every host of the proxy: the page from which a device installs the local authority. */
export const TRUST_PATH = '/.well-known/robonet/trust';
/** The certificate and key of the local authority, as PEM. */
export const AUTHORITY_SECRET = 'https.local';
/** The DNS token and the ACME account key, as JSON. Its readers renew the domain's certificate. */
export const DNS_SECRET = 'https.dns';
/** RFC 1918. */
export const PRIVATE_NETWORKS = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16'] as const;
/** What the local authority can vouch for. One that release 0.4 or earlier made lacks the networks. */
export const LOCAL_SCOPE = ['local', 'internal', ...PRIVATE_NETWORKS] as const;
export const DNS_PROVIDERS = ['cloudflare', 'porkbun', 'duckdns', 'rfc2136', 'script'] as const;
export const RECORD_MODES = ['auto', 'replace', 'manual'] as const;
