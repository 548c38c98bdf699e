import { example, type Examples } from '../example.ts';

const rules = (scene) => ({
  settings: { rules: [], disabled: [], receivers: [], repeatMs: 3_600_000, source: scene.fresh('# version ') },
});
const notification = (scene) => ({ source: 'test', summary: 'Hello.', key: scene.fresh('key') });

async function applied(scene) {
  for (const _ of ['earlier', 'current']) await scene.run('alerts.apply', rules(scene));
  return {};
}

/** That d is down. */
async function firing(scene) {
  const find = async () => (await scene.run('alerts.list')).alerts.find(({ state }) => state === 'firing');
  await scene.until(find);
  return find();
}

const coordinator = (scene) => scene.leader();

export const api: Examples = {
  'alerts.list': {},
  'alerts.watch': example({}, { isEndless: true }),
  'alerts.acknowledge': async (scene) => ({ alert: (await firing(scene)).id }),
  'alerts.silence': { rule: 'node-down', forMs: 60_000 },
  'alerts.unsilence': async (scene) => ({ id: (await scene.run('alerts.silence', { forMs: 60_000 })).id }),
  'alerts.notify': notification,
  'alerts.deliveries': async (scene) => ({ id: (await scene.run('alerts.notify', notification(scene))).id }),
  'alerts.rules': {},
  'alerts.source': {},
  'alerts.apply': rules,
  'alerts.restore': applied,
  'alerts.adopt': applied,
  'alerts.revert-node': (scene) => scene.changesOfA(() => applied(scene)),
  'alerts.dependants': (scene) => ({ node: scene.aid('a') }),
};

export const peer: Examples = {
  'alerts.report': example({ breaches: [] }, { to: coordinator }),
  'alerts.relay': example(async (scene) => ({ receiver: 'none', alert: await firing(scene) }), {
    fails: /does not know that receiver/,
  }),
  'alerts.unsaved': {},
  'alerts.mark': example(async (scene) => ({ id: (await firing(scene)).id, by: 'b' }), { to: coordinator }),
  'alerts.publish': example(notification, { to: coordinator }),
};
