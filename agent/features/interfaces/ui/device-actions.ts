/** The buttons that give and end access. */
import { encode } from 'uqr';
import type { OperatorView } from '#agent/features/cluster/approvals/contract.ts';
import { dependantsOf } from '#agent/features/cluster/approvals/public/dependants.ts';
import { adoptionId, revocation, revocationResult } from '#agent/features/cluster/operations/public/revocation.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Block, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { hex } from '#core/bytes/bytes.ts';
import { Fault } from '#core/errors/fault.ts';
import { parsePublicKey } from '#mesh/driver/operator-key.ts';
import { lettersOf, RECOVERY_LETTERS } from './codes.ts';
import { DEVICE_ROLES, RIGHTS, roleNamed } from './device-roles.ts';
import { errors } from './errors.ts';
import * as pairing from './pairing.ts';
import { devicePairing } from './pairing-kind.ts';

const TIMELINE_LINES = 1_000;
const NODE_ID = /\brn1[a-z2-7]{52}\b/g;
/**
 * The delay before a reminder to keep the page open. A browser that already has its pairing code is found within this
 * time.
 */
const REMINDER_MS = 3_000;

export function pairAction(api: ApiCaller): Action {
  const nameIn = ({ name = '' }: Values): Promise<string> =>
    pairing.freeName(
      api,
      name
        .trim()
        .replace(/\s+/g, '-')
        .replace(/^-+|[^\p{L}\p{N}_-]/gu, '')
        .slice(0, 40) || 'phone',
    );
  return {
    label: 'Pair a device',
    submit: 'Pair',
    primary: true,
    method: 'ui.add-device',
    input: {},
    fields: [
      { name: 'name', label: 'Name', value: 'phone' },
      { name: 'role', label: 'Role', choices: DEVICE_ROLES.map((value) => ({ value, label: value })) },
    ],
    async preview(values) {
      const url = await pairing.pageAddress(api);
      const code = pairing.newCode();
      await pairing.openPairing(api, code);
      const steps = [...pairing.pairingSteps(url), `Then press Pair here, to let ${await nameIn(values)} in.`];
      const qr = encode(pairing.pairingLink(url, code), { border: 3 }).data;
      return { id: code, code, qr, steps, warnings: [RIGHTS[roleNamed(values['role'])]] };
    },
    async run({ values, plan: code = '', progress, operate }) {
      const reminder = `Keep this page open until the device has the code ${code}`;
      const timer = systemClock.after(REMINDER_MS, () => progress(reminder));
      const key = await pairing.receiveKey(api, code).finally(() => clearTimeout(timer));
      const name = await nameIn(values);
      await operate(devicePairing, { name, key, role: roleNamed(values['role']) });
      return { message: `${name} is paired.` };
    },
  };
}

export function recoveryCodeAction(api: ApiCaller): Action {
  return {
    label: 'Print a sign-in code',
    submit: 'I have saved it',
    method: 'ui.add-device',
    input: {},
    async preview() {
      const code = pairing.newCode(RECOVERY_LETTERS);
      return {
        id: code,
        code,
        steps: [pairing.recoveryAdvice(await pairing.pageAddress(api)), 'It works once you confirm.'],
      };
    },
    async run({ plan: code = '', operate }) {
      if (lettersOf(code).length !== RECOVERY_LETTERS) throw new Fault(errors.pageOutOfDate, 'no code was shown');
      const name = await pairing.freeName(api, 'printed-code');
      await operate(devicePairing, { name, key: pairing.recoveryKeyOf(code), role: 'admin', isRecoveryCode: true });
      return { message: `The code works until you revoke ${name}.` };
    },
  };
}

export function revokeAction({ api, formatDate }: PanelRequest, operator: OperatorView): Action {
  const { name, key } = operator;
  const list = (): Promise<readonly Dependant[]> => dependantsOf(api, { key: hex(parsePublicKey(key)) }, {});
  const warningOf = ({ what, ends }: Dependant): string =>
    ends ? `This stops until you take it over: ${what}.` : `You must still change ${what}.`;
  const choices = [
    { value: 'yes', label: 'Keep them running' },
    { value: 'no', label: 'Let me check them later' },
  ];
  return {
    label: 'Revoke',
    method: 'approvals.revoke-operator',
    input: operator,
    danger: true,
    fields: [{ name: 'keep', label: `The apps, backups and alerts that ${name} set up`, choices }],
    async preview({ keep }) {
      const dependants = await list();
      const kept = dependants.filter(({ adoption }) => keep === 'yes' && adoption !== undefined);
      const text = `METHOD_CALLED: ${name} `;
      const { lines, unreachable } = await api.call('logs.search', { text, limit: TIMELINE_LINES });
      const changes = (await api.call('services.history', {})).filter(({ author }) => author?.split(' (')[0] === name);
      // An admin may have let others in, who may have done the same.
      const others = (await api.call('approvals.operators', {})).filter((each) => each.key !== key);
      const { nodes } = await api.call('status', {});
      const withNodeNames = (line: string): string =>
        line.replace(NODE_ID, (id) => nodes.find(({ aid }) => aid === id)?.name ?? 'a node that is no member');
      const check = `These keep their access: ${others.map((each) => each.name).join(', ')}. Revoke any that you do not know.`;
      return {
        id: kept.map(adoptionId).join(),
        steps: [`${name} loses its access to the mesh.`, ...kept.map(({ what }) => `You take over ${what}.`)],
        warnings: [
          ...dependants.filter((each) => !kept.includes(each)).map(warningOf),
          ...(operator.role === 'admin' && others.length > 0 ? [check] : []),
        ],
        details: [
          ...changes.map(({ at, action, name: app }) => `${formatDate(at ?? 0)}: ${name} ${action} ${app}`),
          ...unreachable.map((node) => `${node} did not answer, so requests through it may be missing.`),
          'Its latest requests, also those that were refused:',
          ...lines.toReversed().map((line) => withNodeNames(line.text).replace('METHOD_CALLED', formatDate(line.at))),
        ],
      };
    },
    async run({ plan = '', callApproved, operate }) {
      const revokeOnly = async (): Promise<readonly Dependant[]> => {
        const dependants = await list();
        await callApproved('approvals.revoke-operator', operator);
        return dependants;
      };
      const left =
        plan === ''
          ? await revokeOnly()
          : revocationResult.parse(await operate(revocation, { operator, adoptions: plan.split(',') }));
      return {
        message: [`${name} is revoked.`, ...left.map(warningOf)].join(' '),
        tone: left.length > 0 ? 'warning' : 'good',
      };
    },
  };
}

/**
 * Returns a warning for an admin who is paired at an IP address, unless a sign-in code exists. Such a browser can
 * fail over only to the addresses that it saw when the page was last open.
 */
export async function lockOutWarning(api: ApiCaller): Promise<readonly Block[]> {
  const { devices } = await api.call('ui.status', {});
  if (devices.some(({ isRecoveryCode }) => isRecoveryCode === true)) return [];
  const text = 'Get a sign-in code before you close this tab.';
  const next =
    'This device finds your nodes only by their IP addresses. Without a code, it is locked out if they change.';
  const actions = [{ ...recoveryCodeAction(api), label: 'Get a sign-in code' }];
  return [{ kind: 'notices', notices: [{ tone: 'warning', text, next, actions }] }];
}
