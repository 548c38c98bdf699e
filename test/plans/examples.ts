/** The inputs of the changes that the example of their method does not fit. `test/effects/example.ts` lists the options. */
import { hash } from 'node:crypto';
import { example, type Examples } from '../effects/example.ts';
import { deadHolder } from '../effects/set-up.ts';
import { methods } from '../effects/methods.ts';
import { RECOVERY_LETTERS } from '#agent/features/interfaces/ui/codes.ts';

const LAST = { isLast: true } as const;
const GRANT = { skill: 'shrink', on: ['a'] };

const settingOf = (node, key, value, usual?) =>
  example(
    { edits: [{ node, key, value }] },
    {
      after: (scene) =>
        scene.run('config.change', { edits: [{ node: key === 'name' ? value : node, key, value: usual }] }),
    },
  );

async function granted(scene) {
  await scene.run('config.change', { edits: [{ node: 'a', key: 'skills.shrink', value: ['/usr/bin/sleep'] }] });
  await scene.until(() => scene.status().self.capabilities.skills.includes('skill=shrink'));
  return GRANT;
}

async function newMember(scene) {
  const { name } = await scene.addMember();
  await scene.until(() => false, 15_000);
  return { node: name };
}

/** Sets up the first example of a method, and returns its input. */
const inputOf = (method, scene) => methods.find(({ name }) => name === method).examples[0].input(scene);

const federated = async (scene) => (await inputOf('federation-remove', scene)).site;

export const EXAMPLES: Examples = {
  'config.change': [
    settingOf('a', 'class', 'edge'),
    settingOf('c', 'class', 'laptop'),
    settingOf('b', 'labels.room', 'attic'),
    settingOf('b', 'tasks', false),
    settingOf('c', 'name', 'shop', 'c'),
  ],
  'ui.pair': { name: 'spare', role: 'manager', code: 'A'.repeat(RECOVERY_LETTERS), isRecoveryCode: true },
  'voters.follow': example({ node: 'c' }, { fails: /nothing to follow/ }),
  'voters.rejoin': example({ node: 'a' }, { fails: /no online node has another log/ }),
  'members.allow-absence': { nodes: ['e'], forMs: 3_600_000 },
  'members.forget': example(async (scene) => ({ ...(await deadHolder(scene)), adopts: true }), LAST),
  'members.leave': example({}, { from: async (scene) => (await newMember(scene)).node, ...LAST }),
  'access.revoke-operator': { operator: 'user' },
  'onboarding.confirm': example({ hostKey: `SHA256:${'A'.repeat(43)}` }, { fails: /no listed machine/ }),
  // The role needs the SSH library, which does not run in the simulator.
  'onboarding.set-up': example({ node: 'nobody' }, { fails: /no node is called/ }),
  'onboarding.install': example({ mac: '3c:d9:2b:00:00:01' }, { fails: /no PC with the MAC address/ }),
  'volumes.edit-file': async (scene) => {
    const file = { volume: 'notes/data', path: scene.fresh('settings') };
    await scene.run('volumes.write-file', { ...file, bytes: 5 }, [Buffer.from('first')]);
    return { ...file, text: 'second', ifSha256: hash('sha256', 'first') };
  },
  'objects.prune': { kinds: ['purged'] },
  'objects.prune-unreferenced': {},
  'objects.restore-as-of': async (scene) => {
    const name = scene.fresh('draft');
    const { storedAt } = await scene.run('objects.put', { name }, ['first']);
    await scene.until(() => false, 2_000);
    await scene.run('objects.put', { name }, ['second']);
    return { name, time: storedAt + 1_000 };
  },
  'disks.use': example({ node: 'c', disk: '/dev/sdz' }, { fails: /sdz/ }),
  'disks.control': example({ node: 'c', action: 'cancel' }, { fails: /not moving/ }),
  'images.pull': example({ image: 'localhost/vault:1' }, { fails: /the registry localhost is unavailable/ }),
  'tasks.drain': example({ node: 'c' }, { after: (scene) => scene.run('drain', { node: 'c', isOver: true }) }),
  'tasks.retire': example(newMember, LAST),
  'tasks.mark-remote': example(newMember, LAST),
  'tasks.grant': async (scene) => ({ ...(await granted(scene)), grant: { workdir: '/srv' }, secrets: {} }),
  'tasks.revoke': GRANT,
  'plugins.revoke': async (scene) => ({ author: (await scene.run('plugins.authors'))[0].name }),
  'drills.inject': { fault: 'slow-disk', node: 'c' },
  'ingress.renew-certificate': example({}, { fails: /the mesh has no domain/ }),
  'services.restart-containers': { name: 'notes', containers: ['web'] },
  'services.move': example({ name: 'notes', to: 'nowhere' }, { fails: /nowhere/ }),
  'apps.rename': example({ name: 'notes', to: 'notes' }, { fails: /exists already/ }),
  'services.prepare': { node: 'c' },
  'board.change': example({ node: 'a', change: { enable: ['i2c'], disable: [] } }, { fails: /no setting for I²C/ }),
  'backups.replace-node': example({ node: 'c' }, { fails: /\bc\b/ }),
  'federation.add': example({ card: 'AAAA-AAAA-AAAA-AAAA', rights: [] }, { fails: /has asked to federate/ }),
  'federation.allow': async (scene) => ({ mesh: await federated(scene), rights: [] }),
  'federation.remove': async (scene) => ({ mesh: await federated(scene) }),
  'ui.confirm-manager': { name: 'manager-phone' },
  'identity.forget-next-key': example(async (scene) => inputOf('forget-next-key', scene), { from: 'b', ...LAST }),
  'members.admit-successor': example(
    async (scene) => ({ replaces: (await deadHolder(scene)).node, ...(await inputOf('approve', scene)) }),
    LAST,
  ),
  'ingress.turn-off-https': { kind: 'local' },
};
