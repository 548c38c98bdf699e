/** The hardware feature inside the running agent. */
import { openFacts } from '#agent/lib/facts/facts-root.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { HardwareWatch } from './hardware-watch.ts';
import { diskProblems } from './judge/disk-problems.ts';

export async function start({
  node,
  settings,
  stateDirectory,
  state,
  announce,
  log,
  health,
}: Platform): Promise<Service<'hardware'>> {
  const facts = openFacts(settings.facts ?? null);
  const listeners: (() => void)[] = [];
  const watch = await HardwareWatch.open({
    facts,
    stateDirectory,
    state,
    agentVersion: buildIdentity.version,
    onChange: (capabilities, conditions) => announce({ capabilities, conditions }),
    onEvent: (event) => node.record(event),
    onLook: () => {
      for (const listener of listeners) listener();
    },
    log,
    loop: (activity) => health.loop(activity),
  });
  watch.start();
  const unsubscribe = node.onEvent(({ code }) => {
    if (code === 'JOINED') watch.acknowledge();
  });
  return {
    provides: { facts, watch, onPoll: (listener) => void listeners.push(listener) },
    problems: () => facts.filesystems().flatMap(diskProblems),
    stop: () => {
      unsubscribe();
      watch.stop();
    },
  };
}
