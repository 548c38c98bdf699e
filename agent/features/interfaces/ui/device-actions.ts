/** The buttons that give and end access. */
import { textOf } from '#agent/features/monitoring/logs/public/outages.ts';
import { encode } from 'uqr';
import type { OperatorView } from '#agent/features/cluster/approvals/contract.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { revokeOperator } from '#agent/features/security/access/public/operator-changes.ts';
import type { Dependant } from '#agent/platform/authority/dependants.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Block, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import { RECOVERY_LETTERS } from './codes.ts';
import { DEVICE_ROLES, roleNamed } from './device-roles.ts';
import * as pairing from './pairing.ts';
import { pairDevice } from './pairing-change.ts';

const TIMELINE_LINES = 1_000;

const nameIn = ({ name = '' }: Values): string =>
  name
    .trim()
    .replace(/\s+/g, '-')
    .replace(/^-+|[^\p{L}\p{N}_-]/gu, '')
    .slice(0, 40) || 'phone';

export function pairAction(api: ApiCaller): Action {
  return changeAction(
    api,
    pairDevice,
    (values, code) => ({ name: nameIn(values), role: roleNamed(values['role']), code }),
    {
      label: 'Pair a device',
      submit: 'Pair',
      primary: true,
      fields: [
        { name: 'name', label: 'Name', value: 'phone' },
        { name: 'role', label: 'Role', choices: DEVICE_ROLES.map((value) => ({ value, label: value })) },
      ],
      async prepare() {
        const code = pairing.newCode();
        await pairing.pageAddress(api);
        await pairing.openPairing(api, code);
        return code;
      },
      async show({ steps: [step = ''] }, { code }) {
        const url = await pairing.pageAddress(api);
        const qr = encode(pairing.pairingLink(url, code), { border: 3 }).data;
        return { code, qr, steps: [...pairing.pairingSteps(url), `Then press Pair here, to ${step}.`] };
      },
    },
  );
}

export function recoveryCodeAction(api: ApiCaller): Action {
  const device = { name: 'printed-code', role: 'admin', isRecoveryCode: true } as const;
  return changeAction(api, pairDevice, (_, code) => ({ ...device, code }), {
    label: 'Print a sign-in code',
    submit: 'I have saved it',
    prepare: () => pairing.newCode(RECOVERY_LETTERS),
    show: async (_, { code }) => ({
      code,
      steps: [pairing.recoveryAdvice(await pairing.pageAddress(api)), 'It works once you confirm.'],
      warnings: [],
    }),
  });
}

export function revokeAction({ api, formatDate }: PanelRequest, operator: OperatorView): Action {
  const { name, key } = operator;
  const warningOf = ({ what, ends }: Dependant): string =>
    ends ? `This stops until you take it over: ${what}.` : `You must still change ${what}.`;
  const choices = [
    { value: 'yes', label: 'Keep them running' },
    { value: 'no', label: 'Let me check them later' },
  ];
  return changeAction(api, revokeOperator, ({ keep }) => ({ operator: key, keep: keep === 'yes' }), {
    label: 'Revoke',
    subject: name,
    state: [key],
    danger: true,
    fields: [{ name: 'keep', label: `The apps, backups and alerts that ${name} set up`, choices }],
    async show({ resolved: { dependants, adoptable } }, { keep }) {
      const kept = keep === true ? adoptable : [];
      const text = `METHOD_CALLED: ${name} `;
      const { lines, unreachable } = await api.call('logs.search', { text, limit: TIMELINE_LINES });
      const changes = (await api.call('services.history', {})).filter(({ author }) => author?.split(' (')[0] === name);
      // An admin may have let others in, who may have done the same.
      const others = (await api.call('approvals.operators', {})).filter((each) => each.key !== key);
      const check = `These keep their access: ${others.map((each) => each.name).join(', ')}. Revoke any that you do not know.`;
      return {
        steps: [`${name} loses its access to the mesh.`, ...kept.map(({ what }) => `You take over ${what}.`)],
        warnings: [
          ...dependants
            .filter((each) => !kept.some(({ what }) => what === each.what && each.adoption !== undefined))
            .map(warningOf),
          ...(operator.role === 'admin' && others.length > 0 ? [check] : []),
        ],
        details: [
          ...changes.map(({ at, action, name: app }) => `${formatDate(at ?? 0)}: ${name} ${action} ${app}`),
          ...unreachable.map((node) => `${node} did not answer, so requests through it may be missing.`),
          'Its latest requests, also those that were refused:',
          ...lines.toReversed().map((line) => `${formatDate(line.at)}: ${textOf(line)}`),
        ],
      };
    },
    after({ result }) {
      const left = result?.dependants ?? [];
      return {
        message: [`${name} is revoked.`, ...left.map(warningOf)].join(' '),
        tone: left.length > 0 ? 'warning' : 'good',
      };
    },
  });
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
