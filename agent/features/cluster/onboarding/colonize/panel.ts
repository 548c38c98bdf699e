/** The page on which the owner sets up automatic provisioning, gets the key line, and follows each new machine. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type {
  Action,
  ActionResult,
  Block,
  Card,
  Cell,
  Field,
  Panel,
  PanelRequest,
  Tone,
} from '#agent/platform/contract/panel.ts';
import { ignoreFault } from '#core/errors/fault.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { confirmMachine } from '../public/confirm-change.ts';
import { ARCHITECTURES, type MachineView, type RoleView } from '../public/assignment.ts';
import { DEFAULT_USER, endRole, setUpRole } from './changes.ts';
import { userOf, usesSecret } from './options.ts';

const ID = 'new-machines';
const PROCESSORS = { arm64: 'Raspberry Pis', x64: 'PCs' } as const;

const STATES: Readonly<Record<MachineView['state'], { readonly text: string; readonly tone: Tone }>> = {
  installing: { text: 'joining', tone: 'active' },
  confirmed: { text: 'confirmed', tone: 'good' },
  joined: { text: 'not confirmed', tone: 'warning' },
  listed: { text: 'is it yours?', tone: 'warning' },
  failed: { text: 'failed', tone: 'critical' },
  skipped: { text: 'left alone', tone: 'muted' },
};

export const machinesPanel: Panel = {
  id: ID,
  title: 'New machines',
  summary: 'A Raspberry Pi whose card has your key line joins when you plug it in.',
  load,
};

async function load({ api }: PanelRequest): Promise<readonly Block[]> {
  const [role, { self, nodes }] = await Promise.all([api.call('onboarding.role', {}), api.call('status', {})]);
  const setUp = setUpAction(api, role, [self, ...nodes.filter((node) => !node.self)]);
  const title = 'Adding machines automatically';
  if (role?.confirmsProven !== true)
    return [{ kind: 'details', title, entries: [['State', { text: 'off', tone: 'muted' }]], actions: [setUp] }];
  const missing = role.holder === null ? [] : ARCHITECTURES.filter((arch) => !role.architectures.includes(arch));
  const unsupported = `${missing.map((arch) => PROCESSORS[arch]).join(' and ')}, until an admin has turned this on once in the terminal of a computer that has provision`;
  return [
    {
      kind: 'details',
      title,
      entries: [
        ['State', stateOf(role)],
        ['User on the cards', userOf(role.options) ?? 'root'],
        ['Password for sudo', usesSecret(role.options) ? 'stored' : 'none'],
        ['Cannot add', missing.length === 0 ? null : { text: unsupported, tone: 'warning' }],
      ],
      actions: [
        keyLineAction(role),
        setUp,
        changeAction(api, setUpRole, { newKey: true }, { label: 'Replace the key line', after: () => keyLineOf(api) }),
        changeAction(api, endRole, {}, { label: 'Turn off' }),
      ],
    },
    {
      kind: 'cards',
      title: 'Machines',
      cards: (role.machines ?? []).map((machine) => cardOf(api, machine, nodes)),
      empty: 'No new machine has appeared. A Pi needs a few minutes for its first start.',
    },
  ];
}

function stateOf({ holder }: RoleView): Cell {
  return holder === null
    ? { text: 'no node is looking yet', tone: 'warning' }
    : { text: `on, at ${holder}`, tone: 'good' };
}

const instructionsFor = (role: RoleView | null): string =>
  `In Raspberry Pi Imager, create the user ${userOf(role?.options ?? []) ?? 'root'}, enable SSH with a public key, and paste this whole line. Keep it secret: a machine that has it gets your apps' data and passwords.`;

function keyLineAction(role: RoleView): Action<'onboarding.key-line'> {
  return {
    label: 'Show the key line',
    primary: true,
    method: 'onboarding.key-line',
    input: {},
    describe: ({ line }) => ({ message: instructionsFor(role), code: line }),
  };
}

async function keyLineOf(api: ApiCaller): Promise<Partial<ActionResult>> {
  const shown = await api.call('onboarding.key-line', {}).catch(ignoreFault);
  return shown === undefined
    ? {}
    : { message: instructionsFor(await api.call('onboarding.role', {})), code: shown.line };
}

function setUpAction(api: ApiCaller, role: RoleView | null, nodes: readonly NodeView[]): Action {
  const isOn = role?.confirmsProven === true;
  const hasPassword = usesSecret(role?.options ?? []);
  const able = nodes.filter(({ aid, access }) => aid === role?.node || access?.rights.work === true);
  const preferred =
    able.find(({ aid }) => aid === role?.node) ?? able.find((node) => node.capabilities?.sleeps !== true);
  const fields: readonly Field[] = [
    { name: 'user', label: 'User name that you set in Imager', value: userOf(role?.options ?? []) ?? DEFAULT_USER },
    {
      name: 'password',
      label: 'Password that you set in Imager',
      kind: 'secret',
      optional: true,
      hint: hasPassword ? 'Leave it empty to keep the stored one.' : 'Raspberry Pi OS needs it to install programs.',
    },
    {
      name: 'node',
      label: 'Node that looks for new machines',
      choices: able.map(({ aid, name }) => ({ value: aid, label: name })),
      ...(preferred && { value: preferred.aid }),
      advanced: true,
    },
  ];
  return changeAction(
    api,
    setUpRole,
    ({ user, password, node }) => ({ user: user?.trim(), password: password || undefined, node: node || undefined }),
    { label: isOn ? 'Change' : 'Turn on', primary: !isOn, fields, after: () => keyLineOf(api) },
  );
}

function cardOf(api: ApiCaller, machine: MachineView, nodes: readonly NodeView[]): Card {
  const { name, address, state, text, progress, hostKey } = machine;
  const member = nodes.find((node) => node.address?.startsWith(`${address}:`) === true);
  const isListed = state === 'listed' && hostKey !== undefined;
  return {
    title: name,
    link: member === undefined ? { panel: ID } : { panel: 'nodes', item: member.name },
    state: { ...STATES[state], ...(state === 'installing' && { progress: progress ?? 0 }) },
    note: `${address}: ${text}`,
    actions: isListed ? [changeAction(api, confirmMachine, { hostKey }, { label: 'Confirm' })] : [],
  };
}
