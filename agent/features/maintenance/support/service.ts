import { batchesOf } from '#agent/platform/control/concurrency.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { Section } from './contract.ts';
import { SUPPORT_LIMITS as LIMITS } from './limits.ts';
import { meshSections, ownSections, section } from './sections.ts';

export function start(platform: Platform): Service<'support'> {
  const { members } = platform;
  return {
    api: {
      'support.check': ({ node }, { principal, signal }) =>
        platform.as(principal).rpc.call(node, 'support.check-here', {}, { signal, timeoutMs: LIMITS.silenceMs }),
      async *'support.bundle'({ nodes }, { principal, signal }) {
        const asCaller = platform.as(principal);
        const everyone = members.list().filter(({ liveness }) => liveness !== 'left');
        const chosen = nodes.length === 0 ? everyone : nodes.map((node) => members.find(node));
        yield* meshSections(asCaller);
        for (const batch of batchesOf(chosen, LIMITS.parallelNodes))
          yield* (await Promise.all(batch.map((node) => sectionsOf(asCaller, node, signal)))).flat();
      },
    },
    rpc: {
      'support.check-here': async () =>
        (await platform.api.call('doctor', {})).findings
          .filter(({ level }) => level !== 'ok')
          .map(({ level, subject, text, next }) => ({ level, subject, text, next })),
    },
    streams: { 'support.sections': () => ownSections(platform) },
  };
}

/** Collects a node's sections. After a failure, returns those that arrived, and one section with the error. */
async function sectionsOf(platform: Platform, node: NodeView, signal: AbortSignal): Promise<readonly Section[]> {
  const sections: Section[] = [];
  const outcome = await section(platform, node.name, async () => {
    if (!node.self && node.liveness === 'down') throw new Error('it is offline');
    const source = node.self
      ? ownSections(platform)
      : platform.streams.open(node.aid, 'support.sections', {}, { signal, idleTimeoutMs: LIMITS.silenceMs });
    for await (const each of source) {
      sections.push({ ...each, title: `${node.name}: ${each.title}` });
      if (sections.length === LIMITS.sectionsMax) break;
    }
    return [];
  });
  return outcome.isMissing ? [...sections, outcome] : sections;
}
