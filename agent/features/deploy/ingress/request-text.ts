import { X509Certificate } from 'node:crypto';
import {
  access,
  type Effect,
  loss,
  inOrderTo,
  onDelete,
  onPut,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import { type DomainSettings, domainSettings, localSettings } from './https-records.ts';

const LOCAL = 'approved/https/local';
const DOMAIN = 'approved/https/domain';

function effectsOf({ domain, provider, endpoint, directory, record }: DomainSettings): Effect[] {
  return [
    provider === 'script'
      ? access(`run ${endpoint ?? ''} as root, with the DNS token, on the nodes that can read it`)
      : access(`change DNS records of ${domain} at ${endpoint ?? provider}, with the DNS token`),
    access(`get certificates for *.${domain} from ${directory}, and give their keys to all verified nodes`),
    ...(record === 'replace' ? [loss(`replace the address record of *.${domain}`)] : []),
  ];
}

export const rules: readonly WriteRule[] = [
  onPut(LOCAL, localSettings, (rest, { certificate }, { current }) => {
    if (rest !== '') return undefined;
    const { fingerprint256 } = new X509Certificate(certificate);
    return inOrderTo('turn on HTTPS for the local names', [
      access(`offer devices the certificate authority ${fingerprint256}, and give its key to all verified nodes`),
      ...(current(LOCAL) === undefined ? [] : [loss('stop using the certificate that devices have installed')]),
    ]);
  }),
  onPut(DOMAIN, domainSettings, (rest, settings) =>
    rest === '' ? inOrderTo(`serve apps under ${settings.domain}`, effectsOf(settings)) : undefined,
  ),
  onDelete(LOCAL, (rest) => (rest === '' ? [loss('turn off HTTPS for the local names and the web page')] : undefined)),
  onDelete(DOMAIN, (rest) => (rest === '' ? [loss("stop serving apps under the mesh's domain")] : undefined)),
];
