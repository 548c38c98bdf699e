import { example, type Examples } from '../example.ts';

const line = (scene) => ({
  at: Date.now(),
  aid: scene.aid('b'),
  node: 'b',
  run: 'run',
  sequence: 1,
  level: 'info',
  code: null,
  text: 'text',
});
const task = async (scene) => ({ id: (await scene.run('run', { command: ['true'], on: 'a' })).task.id });

export const api: Examples = {
  'logs.search': {},
  'logs.follow': example({}, { isEndless: true }),
  'logs.unit': { unit: 'ssh', nodes: ['a'] },
  'logs.timeline': {},
  'logs.trace': task,
};

export const peer: Examples = {
  'logs.clock': {},
  'logs.copy': (scene) => ({ now: Date.now(), lines: [line(scene)] }),
  'logs.spans': task,
  'logs.scan': (scene) => ({ limit: 1_000, eventsOnly: false, aids: [scene.aid('a')] }),
  'logs.journal': example({ unit: 'ssh' }, { fails: /journalctl/ }),
  'logs.tail': example({}, { isEndless: true }),
};
