import type { Examples } from '../example.ts';

export const api: Examples = {
  'metrics.dependants': (scene) => ({ node: scene.aid('a') }),
  'metrics.current': {},
  'metrics.history': { node: 'a' },
  'metrics.cost': {},
  'metrics.endpoint': {},
  'metrics.serve': { listen: { host: '127.0.0.1', port: 9100 } },
  'metrics.prometheus': { node: 'a' },
};

export const peer: Examples = {
  'metrics.read': {},
  'metrics.copy': () => ({ stepMs: 10_000, after: 0, now: Date.now(), rows: new Uint8Array() }),
  'metrics.rows': (scene) => ({ node: scene.aid('a'), stepMs: 10_000, after: 0 }),
  'metrics.exposition': {},
};
