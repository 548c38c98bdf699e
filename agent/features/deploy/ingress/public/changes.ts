import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { defineChange, methodChange } from '#agent/platform/changes/change.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { AUTHORITY_SECRET, DNS_SECRET } from './https.ts';
import { secretTitle } from '#mesh/approvals/secret-titles.ts';

export const addName = methodChange({
  method: 'ingress.add',
  summary: 'Give a name to an HTTP port of some nodes.',
  steps: ({ link, nodes }, { port }) => [`let ${link} lead to port ${String(port)} of ${nodes.join(', ')}`],
  outcome: ({ link, nodes }, { name, port }) => ({
    message: `${link} leads to port ${String(port)} of ${nodes.join(', ')}.`,
    result: { name, link, nodes },
  }),
});

export const removeName = methodChange({
  method: 'ingress.remove',
  summary: 'Remove a name that was added.',
  steps: (_, { name }) => [`remove ${name}.local`],
  outcome: (_, { name }) => ({ message: `Removed ${name}.local.`, result: { name } }),
});

export const renewCertificate = defineChange({
  name: 'ingress.renew-certificate',
  summary: "Replace the certificate of the mesh's domain, and its key.",
  method: 'ingress.set-https',
  input: z.strictObject({}),
  async plan(_, { api }) {
    const { domain } = await api.call('ingress.https', {});
    if (domain === null)
      throw new Fault(ERROR_CODE.invalidCommandLine, 'the mesh has no domain; run `robonet https domain DOMAIN`');
    return { steps: [`get a new certificate for *.${domain.settings.domain}`], resolved: domain.settings };
  },
  async run(settings, { callApproved }) {
    await callApproved('ingress.set-https', { domain: { ...settings, reissue: randomBytes(8).toString('hex') } });
    return { message: 'A new certificate is being ordered.', result: {} };
  },
});

const SECRETS = { local: AUTHORITY_SECRET, domain: DNS_SECRET } as const;
const CLEAN_UP_ADVICE = {
  local: 'Remove it from your devices.',
  domain: 'Delete the address record and the token at your DNS provider.',
} as const;

export const turnOffHttps = defineChange({
  name: 'ingress.turn-off-https',
  summary: 'Stop using the domain or the local certificate, and delete its secret.',
  method: 'ingress.set-https',
  input: z.strictObject({ kind: z.enum(['local', 'domain']) }),
  async plan({ kind }, { api }) {
    const isOn = (await api.call('ingress.https', {}))[kind] !== null;
    const hasSecret = (await api.call('secrets.list', {})).some(({ name }) => name === SECRETS[kind]);
    if (isOn) await api.call('ingress.set-https', { [kind]: null, dryRun: true });
    const steps = [
      ...(isOn ? [`stop using the ${kind} certificate`] : []),
      ...(hasSecret ? [`delete ${secretTitle(SECRETS[kind])}`] : []),
    ];
    return { steps, resolved: { isOn, hasSecret } };
  },
  async run({ isOn, hasSecret }, { input: { kind }, callApproved }) {
    if (isOn) await callApproved('ingress.set-https', { [kind]: null });
    if (hasSecret) await callApproved('secrets.revoke', { name: SECRETS[kind] });
    const state = isOn ? `is off. ${CLEAN_UP_ADVICE[kind]}` : 'was not on.';
    return { message: `The ${kind} certificate ${state}`, result: { kind } };
  },
});

export const changes = [addName, removeName, renewCertificate, turnOffHttps];
