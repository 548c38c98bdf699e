/** The https commands. Their handlers load only when they run. */
import { nodeNames } from '#agent/cli/connection.ts';
import { agentSilent, notApproved } from '#agent/cli/options.ts';
import { DNS_PROVIDERS, RECORD_MODES } from './public/https.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { dryRunOption, type VerbSpec } from '#core/node/command-line/verb.ts';

const notWorking = [EXIT.failed, 'there is no certificate, or the names do not lead to the mesh'] as const;

export const httpsVerbs: readonly VerbSpec[] = [
  {
    name: 'domain',
    summary: 'serve every app at https://NAME.DOMAIN, with a certificate that browsers already trust',
    description:
      "Gets a wildcard certificate by ACME DNS-01, which accepts the authority's terms of service, and renews it. No port is opened to the internet. The DNS token is read from a prompt, standard input or a file.",
    arguments: [{ form: '<domain>', text: 'such as home.example.com' }],
    options: [
      { flags: '--dns <provider>', text: "who hosts the domain's DNS", choices: DNS_PROVIDERS },
      { flags: '--token-file <file>', text: 'read the token from this file' },
      {
        flags: '--dns-endpoint <place>',
        text: "HOST[:PORT] for rfc2136, the path on the nodes for script, or another URL of a provider's API",
      },
      {
        flags: '--record <mode>',
        text: 'auto keeps *.DOMAIN leading to the nodes, replace also overwrites a foreign record, manual only prints it',
        choices: RECORD_MODES,
      },
      {
        flags: '--on <node>',
        text: 'a node that gets the token and renews (repeatable; default: up to three)',
        repeatable: true,
        complete: nodeNames,
      },
      { flags: '--resolver <address>', text: "check records on this DNS server instead of the zone's own" },
      { flags: '--email <address>', text: 'a contact for the certificate authority' },
      { flags: '--acme-directory <url>', text: "another certificate authority than Let's Encrypt" },
      { flags: '--acme-ca <file>', text: 'the certificate that verifies a private ACME server' },
      dryRunOption,
    ],
    examples: [
      ['robonet https domain home.example.com --dns cloudflare', 'asks for the token'],
      [
        'robonet https domain home.example.com --dns rfc2136 --dns-endpoint ns1.example.com --token-file acme.key',
        'with your own name server',
      ],
    ],
    exits: [notWorking, notApproved, agentSilent],
    run: async (invocation, context) => (await import('./domain-command.ts')).setDomain(invocation, context),
  },
  {
    name: 'local',
    summary: 'serve every app at https://NAME.local, with one certificate to install on each phone and computer',
    description:
      'The certificate can vouch only for names in .local and .internal, and for private IP addresses. Repeat the command to see its QR code again. If the output is redirected, it is the certificate.',
    options: [
      { flags: '--renew', text: 'replace the certificate; every phone and computer must install the new one' },
      dryRunOption,
    ],
    examples: [
      ['robonet https local', 'shows a QR code for phones'],
      ['robonet https local > mesh.pem', 'then `curl --cacert mesh.pem https://web.local`'],
    ],
    exits: [notApproved, agentSilent],
    run: async (invocation, context) => (await import('./https-command.ts')).setLocal(invocation, context),
  },
  {
    name: 'status',
    summary: "show the mesh's certificates, and check that its domain leads to it",
    examples: [['robonet https status', "uses this computer's DNS server"]],
    exits: [agentSilent],
    run: async (invocation, context) => (await import('./https-command.ts')).showStatus(invocation, context),
  },
  {
    name: 'renew',
    summary: "replace the domain's certificate and key now",
    options: [dryRunOption],
    examples: [['robonet https renew', 'after a node was stolen; ordinary renewals need no command']],
    exits: [notWorking, notApproved, agentSilent],
    run: async (invocation, context) => (await import('./domain-command.ts')).renew(invocation, context),
  },
  {
    name: 'off',
    summary: 'stop using the domain or the local certificate, and delete its secret',
    arguments: [{ form: '<kind>', text: 'domain or local' }],
    options: [dryRunOption],
    examples: [['robonet https off domain', 'the address record stays']],
    exits: [notApproved, agentSilent],
    run: async (invocation, context) => (await import('./https-command.ts')).turnOff(invocation, context),
  },
];
