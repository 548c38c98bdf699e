/** The plain-language questions about published names, and their answers. */
import { listing, listOf, momentWords } from '#agent/platform/contract/answers.ts';
import {
  ABOUT_STATE,
  type Answer,
  commandFrame,
  frame,
  type NameType,
  STATE_WORDS,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import type { NameView } from './contract.ts';

const HOST: NameType = {
  nouns: 'name, host name, hostname, address, domain, url',
  list: async (api) => (await api.call('ingress.list', {})).flatMap(({ hosts }) => hosts),
  form: /\./,
  unlisted: /^[a-z0-9][a-z0-9-]*\.(local|internal)$/,
};
const host = { type: HOST, isRequired: true } as const;
const ABOUT_NAMES = `${ABOUT_STATE}, name, service, app, address, lan, network, answer, serve, served, use, using, registered, set up, configured, hold, owns, point, resolve, route, go, reach, under, stuff, thing,
        site, website, web site, page, available, host, browser, type, exist, assigned, given, advertised, announced, reachable, home, local, load, loading, open, will,
        resolving, current, ip, owner, active`;

const nameOf = (hostName: string): string => hostName.replace(/\..*/, '');

function stateOf({ name, links, node, problems }: NameView): string {
  const state = node === null ? 'no node answers for it' : `${node} answers for it`;
  return `${listOf(links) || name}: ${listOf([state, ...problems])}`;
}

function overview(names: readonly NameView[]): Answer {
  const unwell = names.filter(({ node, problems }) => node === null || problems.length > 0);
  const all = listing(
    'published name',
    names.map(({ name, links }) => links[0] ?? name),
  );
  return {
    text: [...unwell.map((name) => `${stateOf(name)}.`), all].join(' '),
    rows: names.map(({ name, service, links, node }) => ({ name, service, links: links.join(' '), node })),
  };
}

export const vocabulary: Vocabulary = {
  topic: 'published names',
  frames: [
    frame({
      method: 'ingress.list',
      commands: ['name list'],
      examples: ['(list|show [me]) the published names', '(what|which) names are published'],
      nouns: [
        `published, url, domain, domain name, dns name, dns record, dns entry, local name, .local name, .local, local address, .local address, mdns name, mdns, web address, service address,
          service name, app address, addresses of services, addresses of apps, links to services, links to apps, floating ip, floating address, virtual ip, vip, ingress, proxy,
          reverse proxy, =routes, endpoint, which names, what names, list names, show names, name list, =websites, =web sites, =web pages, dns, local addresses, friendly names,
        what hostnames, which hostnames, name resolution, all links, list links, show links, bookmarks, names not resolving, names resolving, names working, host names for services, shared ip, cluster ip, shared address, hostnames in use, hostnames are in use`,
      ],
      coversNegation: true,
      also: ABOUT_NAMES,
      answer: overview,
    }),
    frame({
      method: 'ingress.list',
      commands: ['name list'],
      examples: ['which services have an address'],
      nouns: [
        'hostname, host name, address, link, exposed, by name, in browser, from lan, from outside',
        'service, app, answer, serve, by name, in browser',
      ],
      also: `${ABOUT_NAMES}, i open`,
      precedes: HOST,
      answer: overview,
    }),
    frame({
      method: 'ingress.list',
      commands: ['name list'],
      examples: ['status of the name {host}'],
      nouns: [
        `${STATE_WORDS}, point, resolve, behind, answer, serve, lead, go, who, which, where, what, reach, loading, open, load, find, not, about, hold, owns, has, https, tls, ssl`,
      ],
      coversNegation: true,
      also: `${ABOUT_NAMES}, ip, open, browser, phone, work, can not, connect, access, secure`,
      slots: { host },
      answer: (names, { host }) => {
        const found = names.find(({ name, hosts }) => hosts.includes(host) || `${name}.internal` === host);
        return {
          text:
            found === undefined
              ? `${host} is not published.`
              : `${stateOf(found)}${found.service === null ? '' : `; it leads to ${found.service}`}.`,
        };
      },
    }),
    frame({
      method: 'ingress.certificate',
      commands: ['name certificate'],
      examples: ['show the certificate of {host}'],
      nouns: ['certificate, cert'],
      also: 'https, tls, ssl, use, using',
      slots: { host },
      input: ({ host }) => ({ name: nameOf(host) }),
      answer: (pem, { host }) => ({
        text: `${host} ${pem === null ? 'has no certificate' : 'has a certificate'}; \`robonet name certificate ${nameOf(host)}\` ${pem === null ? 'creates one' : 'prints it'}.`,
      }),
    }),
    commandFrame({
      method: 'secrets.set',
      commands: ['name certificate'],
      examples: ['turn on https for {host}'],
      verbs: 'turn on, switch on, enable, activate, set up, add',
      nouns: ['https, tls, ssl'],
      slots: { host },
      command: ({ host }) => ['name', 'certificate', nameOf(host)],
    }),
    frame({
      method: 'ingress.remove',
      commands: ['name remove'],
      examples: ['remove the name {host}'],
      verbs:
        'remove, delete, drop, unpublish, take down, withdraw, get rid of, unregister, stop publishing, stop serving, rm',
      slots: { host },
      input: ({ host }) => ({ name: nameOf(host) }),
      change: ({ host }) => ({ name: 'ingress.remove', input: { name: nameOf(host) } }),
      answer: (_, { host }) => ({ text: `${host} is removed.` }),
    }),
    frame({
      method: 'ingress.https',
      commands: ['https status'],
      examples: ['when does the certificate expire'],
      nouns: ['certificate, cert, https'],
      also: `${ABOUT_STATE}, when, expire, expiry, valid, run out, long, renew, renewal, set up, tls, ssl, domain, soon`,
      isUnspoken: true,
      answer: ({ local, domain }) => {
        if (domain === null)
          return {
            text: `The mesh has no domain certificate${local === null ? ' and no local authority' : '; a local authority signs its names'}.`,
          };
        const state =
          domain.isIssued && domain.expiresAt !== null
            ? `is valid until ${momentWords(domain.expiresAt)}`
            : 'has not been issued';
        return {
          text: `The domain's certificate ${state}.${domain.failure === null ? '' : ` Its renewal fails: ${domain.failure}`}`,
        };
      },
    }),
  ],
};
