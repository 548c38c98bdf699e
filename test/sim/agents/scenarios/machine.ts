/** The simulated machine itself. */
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { listenersPort } from '#agent/platform/workloads/ports.ts';
import { listenerCases } from '#test/conformance/listeners.ts';
import { inject } from '../faults.ts';
import { Owner } from '../owner.ts';
import { checkRecovery } from '../recovery-check.ts';
import type { Scenario } from '../world.ts';

export const scenarios: Record<string, Scenario> = {
  async 'its sockets conform to the listeners port'() {
    for (const check of Object.values(listenerCases)) await check(listenersPort.linux());
  },

  async 'a power cut loses only unsynced writes'(world) {
    const machine = await world.addMachine();
    const files = Array.from({ length: 10 }, (_, index) => `/var/test/${index}`);
    machine.spawn().run(() => {
      mkdirSync('/var/test');
      for (const file of files) writeFileSync(file, 'synced', { flush: true });
      for (const file of files) writeFileSync(file, ' and more', { flag: 'a' });
    });
    machine.powerCut();
    const texts = files.map((file) => readFileSync(machine.root + file, 'utf8'));
    assert(texts.includes('synced'));
    assert(texts.every((text) => text.startsWith('synced')));
  },

  async 'an app fails over with its name'(world) {
    const owner = await Owner.setUp(world, 3, 1);
    const [app] = world.apps;
    const { holder } = app;
    void inject(world, 'power-cut', holder, 600_000);
    assert(await world.until(() => app.holder !== holder, 25_000));
    await checkRecovery(world, owner);
  },
};
