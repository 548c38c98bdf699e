/** The web page's panels for adding machines, and that for installing PCs from the network. */
import type { Action, Block, Cell, Panel, PanelRequest, Values } from '#agent/platform/contract/panel.ts';
import type { RoleView } from './public/assignment.ts';
import { machinesPanel } from './colonize/panel.ts';
import { pcTable } from './public/pc-table.ts';
import { netbootSteps } from './public/pcs.ts';

/**
 * The `provision --watch` options of a role that only serves network boots. They have no policy, so machines with SSH
 * are only reported.
 */
const ONLY_REPORTING = ['--accept-new'];

export const panels: readonly Panel[] = [machinesPanel, { id: 'pcs', title: 'Install a PC', load }];

async function load({ api }: PanelRequest): Promise<readonly Block[]> {
  const [role, { self }] = await Promise.all([api.call('onboarding.role', {}), api.call('status', {})]);
  const base = { node: role?.node ?? self.aid, options: role?.options ?? ONLY_REPORTING };
  const off: Action = {
    label: 'Turn off',
    method: 'onboarding.set-role',
    input: { role: base.options.join() === ONLY_REPORTING.join() ? null : base },
    done: 'Network boots are no longer answered.',
  };
  const settings = role?.netboot;
  const details: Block = {
    kind: 'details',
    title: 'Installing from the network',
    entries: [
      ['State', stateOf(role)],
      ['Empty PCs', settings ? `installed ${settings.installsEmpty ? 'unasked' : 'after your confirmation'}` : null],
      ['Release', settings?.release ?? null],
    ],
    actions: [settings ? off : onAction(base, role === null)],
  };
  return settings ? [details, pcTable(api, role.pcs ?? [])] : [details];
}

function stateOf(role: RoleView | null): Cell {
  if (role?.netboot === undefined) return { text: 'off', tone: 'muted' };
  if (role.netbootObstacle === null) return { text: 'on', tone: 'good' };
  return { text: `not ready: ${role.netbootObstacle}`, tone: 'warning' };
}

function onAction(base: { readonly node: string; readonly options: readonly string[] }, isNewRole: boolean): Action {
  const settingsOf = (values: Values): { release: string | undefined; installsEmpty: boolean } => ({
    release: values['release']?.trim() || undefined,
    installsEmpty: values['empty'] === 'install',
  });
  const choices = [
    { value: 'ask', label: 'Ask me first' },
    { value: 'install', label: 'Install it unasked' },
  ];
  return {
    label: 'Turn on',
    method: 'onboarding.set-role',
    input: {},
    fields: [
      { name: 'empty', label: 'When all disks of a PC are empty', choices },
      { name: 'release', label: 'Address of the release', optional: true, hint: 'By default, that of your updates.' },
    ],
    preview: (values) => {
      const { release = 'the address of your updates', installsEmpty } = settingsOf(values);
      const steps = [...netbootSteps({ release, installsEmpty })];
      if (isNewRole) steps.push('look for other machines on the network, and only report them');
      return Promise.resolve({ steps: steps.map((step) => `This will ${step}.`) });
    },
    inputOf: (values) => ({ role: { ...base, netboot: settingsOf(values) } }),
    done: 'The mesh downloads the PC image, and then answers network boots.',
  };
}
