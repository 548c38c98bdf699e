/** Addresses and Wi-Fi networks on the web page. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { changeNetwork } from './changes.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action, Block, Field, Panel, Values } from '#agent/platform/contract/panel.ts';
import { addressText, UNMANAGED, wifiText } from './model/describe.ts';
import type { ChangeRequest } from './plan.ts';
import type { NetworkState, NodeNetwork } from './model/schemas.ts';
import { isRemote } from '#agent/platform/peers/remote.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { refusal } from './model/errors.ts';

type Radio = NonNullable<NetworkState['wifi']>;

interface Form {
  readonly label: string;
  readonly fields: readonly Field[];
  request(values: Values): Omit<ChangeRequest, 'nodes'>;
}

export const panels: readonly Panel[] = [
  {
    id: 'network',
    title: 'Network',
    async load({ api, item }) {
      const { self, nodes } = await api.call('status', {});
      const only = item ?? (nodes.length > 1 ? undefined : self.aid);
      if (only === undefined) return overview(api, nodes);
      return (await api.call('network.list', { nodes: [only] })).map((node) => blockOf(api, node));
    },
  },
];

/**
 * Returns the list of nodes and the buttons for all nodes. Contacts no node before a dialog opens, because each
 * response needs a root script.
 */
function overview(api: ApiCaller, nodes: readonly NodeView[]): readonly Block[] {
  const rows = nodes
    .toSorted((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }))
    .map(({ name, address }) => ({
      cells: [
        { text: name, link: { panel: 'network', item: name } },
        address && { text: address.replace(/:\d+$/, ''), code: true },
      ],
    }));
  const radios = async (): Promise<readonly Radio[]> => {
    const nearby = nodes.filter((node) => !isRemote(node)).map(({ aid }) => aid);
    const found = (await api.call('network.list', { nodes: nearby })).flatMap(({ network }) => network?.wifi ?? []);
    if (found.length === 0) throw refusal('no node at this site has Wi-Fi');
    return found;
  };
  const withRadios = (formOf: (radios: readonly Radio[]) => Form): Action => ({
    ...actionOf(api, 'all', formOf([])),
    fields: undefined,
    form: async () => formOf(await radios()).fields,
  });
  const actions = [actionOf(api, 'all', addressForm(undefined)), withRadios(wifiForm), withRadios(removalForm)];
  const note = 'Open a node to see or change its Wi-Fi and address.';
  return [
    { kind: 'table', title: 'Nodes', note, columns: ['Node', 'Address'], rows, pageRows: 10, empty: '' },
    { kind: 'details', title: 'All nodes at this site', entries: [], actions },
  ];
}

function blockOf(api: ApiCaller, { aid, network, error }: NodeNetwork): Block {
  if (network === null || network.manager === null)
    return { kind: 'details', title: 'Wi-Fi and address', entries: [['Settings', `It ${error ?? UNMANAGED}.`]] };
  return {
    kind: 'details',
    title: 'Wi-Fi and address',
    entries: [
      ...network.interfaces.map((link) => [link.name, addressText(link)] as const),
      ['Gateway', network.interfaces[0]?.gateway ?? null],
      ['Name servers', network.dns.join(', ') || null],
      ['Wi-Fi', wifiText(network) || null],
    ],
    actions: formsOf(network).map((form) => actionOf(api, [aid], form)),
  };
}

function formsOf(state: NetworkState): readonly Form[] {
  const { wifi } = state;
  if (wifi === null) return [addressForm(state)];
  return [addressForm(state), wifiForm([wifi]), ...(wifi.saved.length > 0 ? [removalForm([wifi])] : [])];
}

function actionOf(api: ApiCaller, nodes: string[] | 'all', form: Form): Action {
  return changeAction(api, changeNetwork, (values) => ({ nodes, ...form.request(values) }), {
    label: form.label,
    fields: form.fields,
    subject: String(nodes),
    after({ result }) {
      const done = result?.nodes.map(({ node, text }) => `${node}: ${text}.`) ?? [];
      return { message: [...done, ...(result?.skipped ?? [])].join(' ') };
    },
  });
}

const given = (text: string | undefined): string | undefined => text?.trim() || undefined;
const choicesOf = (labels: Readonly<Record<string, string>>): NonNullable<Field['choices']> =>
  Object.entries(labels).map(([value, label]) => ({ value, label }));

/** Returns the form that sets a node's address. Without a state, the form is for all nodes. */
function addressForm(state: NetworkState | undefined): Form {
  const modes = {
    ...(state && { 'fixed-other': 'A fixed address' }),
    'fixed-current': 'Make the present address fixed',
    dhcp: 'Automatic (DHCP)',
  };
  const unchanged = { optional: true, advanced: true, shownFor: 'fixed', hint: 'Empty keeps the present setting.' };
  const links = state?.interfaces.map(({ name }) => ({ value: name, label: name })) ?? [];
  return {
    label: 'Set the address',
    fields: [
      { name: 'mode', label: 'Kind', choices: choicesOf(modes) },
      {
        name: 'address',
        label: 'Address',
        shownFor: 'fixed-other',
        value: state?.interfaces[0]?.addresses[0] ?? '',
        hint: 'A phone that opens this page by the old address needs a sign-in code afterwards. Get one under Devices first.',
      },
      { name: 'gateway', label: 'Gateway', ...unchanged },
      { name: 'dns', label: 'Name servers', ...unchanged },
      ...(links.length > 1 ? [{ name: 'link', label: 'Interface', choices: links, advanced: true }] : []),
    ],
    request({ mode, address, gateway, dns, link }) {
      const fixed = {
        address: mode === 'fixed-current' ? 'current' : given(address),
        gateway: given(gateway),
        dns: given(dns)?.split(/[\s,;]+/),
      };
      return { change: { kind: 'address', interface: given(link), ...(mode === 'dhcp' ? { address: mode } : fixed) } };
    },
  };
}

function wifiForm(radios: readonly Radio[]): Form {
  const inRange = [...new Set(radios.flatMap((radio) => radio.inRange))].slice(0, 10);
  const hasCountry = radios.every(({ country }) => country !== null);
  const uses = { now: 'Now, if it is in range', fallback: 'When the present network or password fails' };
  const securities = { auto: 'WPA2, or WPA2 and WPA3', wpa3: 'Only WPA3', open: 'Open, without a password' };
  return {
    label: 'Add a Wi-Fi network',
    fields: [
      { name: 'name', label: 'Name', hint: inRange.length > 0 ? `In range: ${inRange.join(', ')}` : undefined },
      { name: 'password', label: 'Password', kind: 'secret', optional: true, value: '' },
      { name: 'use', label: 'Connect', choices: choicesOf(uses) },
      {
        name: 'country',
        label: 'Country',
        hint: 'Two letters, such as DE.',
        optional: hasCountry,
        advanced: hasCountry,
      },
      { name: 'security', label: 'Security', choices: choicesOf(securities), advanced: true },
    ],
    request: ({ name, password, use, country, security }) => ({
      change: { kind: 'add-wifi', name, security, country: given(country), isFallback: use === 'fallback' },
      password: password === '' ? undefined : password,
    }),
  };
}

function removalForm(radios: readonly Radio[]): Form {
  const saved = [...new Set(radios.flatMap((radio) => radio.saved))];
  return {
    label: 'Remove a Wi-Fi network',
    fields: [{ name: 'name', label: 'Name', choices: saved.map((name) => ({ value: name, label: name })) }],
    request: ({ name }) => ({ change: { kind: 'remove-wifi', name } }),
  };
}
