/** The names that the commands and the proxies share for mesh-wide HTTPS. */

/** Under every host of the proxy: the page from which a device installs the local authority. */
export const TRUST_PATH = '/.well-known/robonet/trust';
/** The certificate and key of the local authority, as PEM. */
export const AUTHORITY_SECRET = 'https.local';
/** The DNS token and the ACME account key, as JSON. Its readers renew the domain's certificate. */
export const DNS_SECRET = 'https.dns';
/** The top-level domains that the local authority can vouch for. */
export const LOCAL_DOMAINS = ['local', 'internal'] as const;
export const DNS_PROVIDERS = ['cloudflare', 'porkbun', 'duckdns', 'rfc2136', 'script'] as const;
export const RECORD_MODES = ['auto', 'replace', 'manual'] as const;
