/** Nodes that drain. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { objects } from '#agent/features/storage/objects/feature.ts';
import { bytesOf } from '../fakes/volume-archives.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

export const scenarios: Record<string, Scenario> = {
  async 'a drain finishes while a storage node is offline'(world) {
    const owner = await Owner.setUp(world, 4, 0);
    const [a, b, c, d] = world.machines;
    const photo = randomBytes(50_000);
    const apiOf = ({ host }) => host.platformFor(objects).api;
    b.powerCut();
    await sleep(15_000);
    await a.inAgent((agent) => apiOf(agent).call('objects.put', { name: 'photo' }, { body: [Buffer.from(photo)] }));
    c.powerCut();
    b.powerOn();
    await sleep(15_000);
    assert.match(await world.must('node drain d', d), /fewer copies until c returns/);
    for (const machine of [a, d]) owner.discard(machine);
    const copy = await b.inAgent((agent) => bytesOf(apiOf(agent).stream('objects.get', { name: 'photo' })));
    assert(copy.equals(photo));
  },

  async 'a holder that leaves first hands over its volumes'(world) {
    const owner = await Owner.setUp(world, 2, 1);
    const [a, b] = world.machines;
    await world.must('volume move app1 --to b');
    world.faults.begin(world.members);
    await world.must('leave', b);
    owner.discard(b);
    assert(await world.until(() => world.serves(world.apps[0]), 30_000));
    const [{ holder, loss }] = await a.api('volumes.list', {});
    assert.deepEqual([holder, loss], ['a', null]);
  },

  async 'the request and the sentence for a ban name the volumes on the node'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    await owner.addNode();
    await world.must('service update app1 --on d --yes');
    await world.must('node rename d attic');
    world.faults.begin(world.members);
    const input = { node: 'attic', reason: 'stolen' };
    const { losses } = await world.machines[0].api('approvals.losses', { method: 'bar', input });
    const { request } = await world.machines[0].api('bar', { ...input, acceptLosses: losses.map(({ id }) => id) });
    const warning = /attic has data that may exist nowhere else: .*app1/;
    assert.match((await world.machines[0].api('request', { request })).what, warning);
    assert.match((await world.robonet('do ban attic --dry-run')).err, warning);
    assert.match((await world.machines[0].api('language.plan', { sentence: 'ban attic' })).summary, warning);
  },
};
