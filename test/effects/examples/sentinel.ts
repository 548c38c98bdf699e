import { pack } from '#agent/platform/codec/payload.ts';
import type { Examples } from '../example.ts';

const report = (scene) =>
  scene.inside('b', 'sentinel', ({ node }) =>
    node.monitor.sign(
      pack({ target: scene.aid('c'), incarnation: 1, release: 0, at: Date.now(), stage: 'normal', finding: null }),
    ),
  );

export const api: Examples = {
  'sentinel.status': {},
  'sentinel.explain': { node: 'c' },
  'sentinel.release': { node: 'c' },
  'sentinel.release-local': { node: 'c' },
  'sentinel.undo': { node: 'c', sinceMs: 3_600_000 },
  'sentinel.dependants': (scene) => ({ node: scene.aid('c') }),
  'sentinel.mode': { mode: 'observe' },
};

export const peer: Examples = {
  'sentinel.report': report,
  'sentinel.drill-ready': {},
  'sentinel.drill-report': (scene) => ({
    target: scene.aid('c'),
    incarnation: 1,
    release: 0,
    at: 0,
    stage: 'disconnect',
    finding: null,
  }),
  'sentinel.summary': { notices: [], refused: [], restricted: [] },
  'sentinel.activity': (scene) => ({ node: scene.aid('c') }),
};
