/** Sentences about addresses and Wi-Fi networks. A password is never part of a sentence. */
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import {
  type Answer,
  commandFrame,
  commandOrCallFrame,
  frame,
  type NameType,
  type Vocabulary,
} from '#agent/platform/contract/vocabulary.ts';
import { addressText, UNMANAGED, wifiText } from './model/describe.ts';
import type { NodeNetwork } from './model/schemas.ts';

const WIFI = 'wifi network, wi-fi network, wireless network, wifi, wi-fi, ssid';
const FIXED = 'fixed address, static address, fixed ip, static ip, fixed ip address, static ip address';
const IPV4 = /^\d+(?:\.\d+){3}(?:\/\d+)?$/;
const ADDRESS: NameType = { nouns: 'address', list: () => Promise.resolve([]), form: IPV4, unlisted: IPV4 };
const node = { type: 'node', isRequired: true } as const;
const wifiSlots = { name: { type: 'word', after: WIFI, isRequired: true }, node } as const;

function sentenceOf({ node: name, network, error }: NodeNetwork): string {
  if (network === null || network.manager === null) return `${name} ${error ?? UNMANAGED}.`;
  const links = network.interfaces.map((link) => `${link.name} is ${addressText(link)}`);
  return `On ${name}, ${links.join(', ')}; Wi-Fi networks: ${wifiText(network) || 'none'}.`;
}

type Request = InputOf<Api['network.change']>;

const addressRequest = (name: string, address = 'current'): Request => ({
  nodes: [name],
  change: { kind: 'address', address },
});

const started = (_: unknown, said: { readonly node: string }): Answer => ({
  text: `${said.node} is testing the change, and reverts it if it is cut off. Its network settings show the result.`,
});

export const vocabulary: Vocabulary = {
  topic: 'nodes',
  frames: [
    frame({
      method: 'network.list',
      commands: ['node network'],
      examples: ['show the (network|wifi) settings [of {node}]', '(which|what) wifi [network] is [the] {node} on'],
      nouns: [
        `network setting, network configuration, wifi setting, wi-fi setting, wifi network, wi-fi network, which wifi, what wifi, which wi-fi, what wi-fi, which network, what network, wireless network, on wifi, on wi-fi, to wifi, to wi-fi, using wifi, use wifi, ssid, dhcp, ${FIXED}`,
      ],
      also: 'use, using, know, saved, connected, network, cable, ethernet',
      slots: { node: { type: 'node' } },
      input: (said) => ({ nodes: said.node === undefined ? [] : [said.node] }),
      answer: (nodes) => ({ text: nodes.map(sentenceOf).join(' ') }),
    }),
    commandOrCallFrame({
      method: 'network.change',
      commands: ['node network address'],
      examples: [
        'assign a fixed address [{address}] to {node}',
        'give [the] {node} a (fixed|static) (address|ip [address])',
        'set a (fixed|static) (address|ip [address]) (for|on) [the] {node}',
      ],
      verbs: 'assign, give, set, make, use, switch',
      nouns: [`fixed, static, permanent, ${FIXED}`],
      also: 'address, ip, current',
      slots: { node, address: { type: ADDRESS } },
      command: (said) => ['node', 'network', 'address', said.address ?? 'current', '--on', said.node],
      input: (said) => addressRequest(said.node, said.address),
      change: (said) => ({ name: 'network.change', input: addressRequest(said.node, said.address) }),
      answer: started,
    }),
    commandOrCallFrame({
      method: 'network.change',
      commands: ['node network address'],
      examples: ['(switch|set) [the] {node} [back] to dhcp'],
      verbs: 'switch, set, return, use, put',
      nouns: ['dhcp, automatic address, dynamic address, dynamic ip'],
      also: 'back',
      slots: { node },
      command: (said) => ['node', 'network', 'address', 'dhcp', '--on', said.node],
      input: (said) => addressRequest(said.node, 'dhcp'),
      change: (said) => ({ name: 'network.change', input: addressRequest(said.node, 'dhcp') }),
      answer: started,
    }),
    commandFrame({
      method: 'network.change',
      commands: ['node network add-wifi'],
      examples: ['add the wifi {name} to {node}'],
      verbs: 'add, connect',
      isUnspoken: true,
      slots: wifiSlots,
      page: () => ({ panel: 'network' }),
      command: (said) => ['node', 'network', 'add-wifi', said.name, '--on', said.node],
    }),
    commandOrCallFrame({
      method: 'network.change',
      commands: ['node network address'],
      examples: ['change the address of {node} to {address}'],
      verbs: 'change, set, give',
      nouns: ['address, ip'],
      isUnspoken: true,
      slots: { node, address: { type: ADDRESS, isRequired: true } },
      command: (said) => ['node', 'network', 'address', said.address, '--on', said.node],
      input: (said) => addressRequest(said.node, said.address),
      change: (said) => ({ name: 'network.change', input: addressRequest(said.node, said.address) }),
      answer: started,
    }),
    commandFrame({
      method: 'network.change',
      commands: ['node network remove-wifi'],
      examples: ['remove the wifi {name} from {node}'],
      verbs: 'remove, forget, delete',
      also: 'from',
      isUnspoken: true,
      slots: wifiSlots,
      change: ({ name, node: on }) => ({
        name: 'network.change',
        input: { nodes: [on], change: { kind: 'remove-wifi', name } },
      }),
      command: (said) => ['node', 'network', 'remove-wifi', said.name, '--on', said.node],
    }),
  ],
};
