import { example, type Examples } from '../example.ts';

const change = { kind: 'add-wifi', name: 'Cabin', security: 'open', isFallback: true };
const after = (scene) => scene.until(() => scene.machine('a').network.trial?.state !== 'open');

export const api: Examples = {
  'network.list': {},
  'network.change': example({ nodes: ['a'], change }, { after }),
};

export const peer: Examples = {
  'network.describe': {},
  'network.last-trial': {},
  'network.try': example((scene) => ({ node: scene.aid('a'), id: scene.fresh('trial'), change }), { after }),
};
