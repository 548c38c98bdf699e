/** Sentences about addresses and Wi-Fi networks. A password is never part of a sentence. */
import { commandFrame, frame, type NameType, type Vocabulary } from '#agent/platform/contract/vocabulary.ts';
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

export const vocabulary: Vocabulary = {
  topic: 'nodes',
  frames: [
    frame({
      method: 'network.list',
      commands: ['node network'],
      examples: ['show the network settings [of {node}]'],
      nouns: [
        `network setting, network configuration, wifi setting, wi-fi setting, wifi network, wi-fi network, which wifi, ssid, dhcp, ${FIXED}`,
      ],
      also: 'use, know, saved, connected',
      isUnspoken: true,
      slots: { node: { type: 'node' } },
      input: (said) => ({ nodes: said.node === undefined ? [] : [said.node] }),
      answer: (nodes) => ({ text: nodes.map(sentenceOf).join(' ') }),
    }),
    commandFrame({
      method: 'network.change',
      commands: ['node network address'],
      examples: ['assign a fixed address to {node}'],
      verbs: 'assign, give, set',
      nouns: ['fixed, static'],
      also: 'address, ip',
      isUnspoken: true,
      slots: { node, address: { type: ADDRESS } },
      command: (said) => ['node', 'network', 'address', said.address ?? 'current', '--on', said.node],
    }),
    commandFrame({
      method: 'network.change',
      commands: ['node network address'],
      examples: ['switch {node} to dhcp'],
      verbs: 'switch, set, return, use',
      nouns: ['dhcp'],
      also: 'back',
      isUnspoken: true,
      slots: { node },
      command: (said) => ['node', 'network', 'address', 'dhcp', '--on', said.node],
    }),
    commandFrame({
      method: 'network.change',
      commands: ['node network add-wifi'],
      examples: ['add the wifi {name} to {node}'],
      verbs: 'add, connect',
      isUnspoken: true,
      slots: wifiSlots,
      command: (said) => ['node', 'network', 'add-wifi', said.name, '--on', said.node],
    }),
    commandFrame({
      method: 'network.change',
      commands: ['node network remove-wifi'],
      examples: ['remove the wifi {name} from {node}'],
      verbs: 'remove, forget, delete',
      isUnspoken: true,
      slots: wifiSlots,
      command: (said) => ['node', 'network', 'remove-wifi', said.name, '--on', said.node],
    }),
  ],
};
