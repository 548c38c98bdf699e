/** Nodes that drain. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { SHARED_FOLDER } from '../os/files.ts';
import { sleep } from '../os/time.ts';
import { Owner } from '../owner.ts';
import type { Scenario } from '../world.ts';

export const scenarios: Record<string, Scenario> = {
  async 'a drain finishes while a storage node is offline'(world) {
    const owner = await Owner.setUp(world, 4, 0);
    const [a, b, c, d] = world.machines;
    const photo = randomBytes(50_000);
    writeFileSync(`${SHARED_FOLDER}/photo`, photo);
    b.powerCut();
    await sleep(15_000);
    await world.must(`store put ${SHARED_FOLDER}/photo photo`);
    c.powerCut();
    b.powerOn();
    await sleep(15_000);
    assert.match(await world.must('node drain d', d), /fewer copies until c returns/);
    for (const machine of [a, d]) owner.discard(machine);
    await world.must(`store get photo ${SHARED_FOLDER}/copy`, b);
    assert(readFileSync(`${SHARED_FOLDER}/copy`).equals(photo));
  },
};
