/** The federation API, and the jobs that this mesh runs for other meshes. */
import type { TasksInterface } from '#agent/features/work/tasks/contract.ts';
import {
  decodeSiteCommand,
  decodeSiteOutcome,
  encodeSiteCommand,
  encodeSiteOutcome,
} from '#agent/features/work/tasks/public/site-codec.ts';
import type { Platform, Service } from '#agent/platform/feature.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { hex, utf8 } from '#core/bytes/bytes.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { SECOND } from '#core/time/time.ts';
import type { AskedView, Federation } from '#mesh/driver/federation.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import { FEDERATION_LIMITS } from '#mesh/federation/limits.ts';
import { COMMAND } from '#mesh/federation/site-order.ts';
import { aidText, fingerprintOf, parseAid } from '#mesh/hcth/identity-text.ts';
import { federationConsequences } from './consequences.ts';
import type { AskedAnswer } from './contract.ts';

const TASK_DIGITS = 16;
const DRILL_VERB = 'site.drill';
const JOB_MS = 5 * SECOND;

export async function start({ node, use }: Platform): Promise<Service<'federation'>> {
  offerJobs(node, await use('tasks'));
  return {
    api: apiHandlers(node.federation),
    wire: { [DRILL_VERB]: () => new Uint8Array(0) },
    inventory: ({ outages }) =>
      outages.flatMap(({ node: member, change }) => federationConsequences(node.federation, member, change)),
  };
}

function apiHandlers(federation: Federation): Service<'federation'>['api'] {
  return {
    federation: async () => {
      const view = await federation.view();
      return { ...view, asked: view.asked.map(answerOf) };
    },
    'federation-card': async ({ doors }) => {
      const card = await federation.card(doors);
      return { card, fingerprint: fingerprintOf((await federation.read(card)).aid) };
    },
    'federation-read': async ({ site }) => {
      const { aid, name, doors } = await federation.read(site);
      return { aid: aidText(aid), fingerprint: fingerprintOf(aid), name, doors };
    },
    'federation-add': async ({ aid, ...site }) => {
      const identity = parseAid(aid);
      if (identity === undefined) throw new Fault(ERROR_CODE.invalidFederationCard, `${aid} is not a valid identity`);
      return federation.add({ aid: identity, ...site });
    },
    'federation-remove': ({ site }) => federation.remove(site),
    'federation-run': async ({ site, job, command }) => ({
      id: await federation.ask(site, job, argumentsOf(job, command)),
    }),
    'federation-result': ({ request }) => answerOf(federation.asked(request)),
  };
}

function argumentsOf(job: string, command: readonly string[]): Uint8Array {
  if (job !== COMMAND) return new Uint8Array(0);
  const body = encodeSiteCommand(command);
  if (body.length <= FEDERATION_LIMITS.messageBodyBytesMax) return body;
  throw new Fault(
    ERROR_CODE.messageTooLarge,
    `the command is ${String(body.length)} bytes; the limit for another mesh is ${String(FEDERATION_LIMITS.messageBodyBytesMax)}`,
  );
}

function answerOf({ result, ...asked }: AskedView): AskedAnswer {
  const outcome = result === null || asked.job !== COMMAND ? undefined : decodeSiteOutcome(result);
  const textIn = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
  return {
    ...asked,
    result: outcome !== undefined ? textIn(outcome.stdout) : result === null ? null : textIn(result),
    command:
      outcome === undefined
        ? null
        : { exitCode: outcome.exitCode, stderr: textIn(outcome.stderr), moreBytes: outcome.moreBytes },
  };
}

/** Offers the jobs that other meshes can be granted. The gateway picks any capable machine without revealing which, and tries the next if one fails. */
function offerJobs(node: MeshNode, tasks: TasksInterface): void {
  node.federation.serve(async (aid, body) => {
    const site = node.federation.sites().find((known) => known.aid === aid);
    if (site === undefined) throw new Fault(ERROR_CODE.unknownFederatedMesh, 'the federation has ended');
    return tasks.answerSite(site, body);
  });
  node.federation.offer(COMMAND, async (body, { id, mayHaveBegun, rights }) => {
    const command = decodeSiteCommand(body);
    if (command === undefined) return 'failed';
    const outcome = await tasks.runForSite({
      id: hex(id).slice(0, TASK_DIGITS),
      command,
      mayHaveBegun,
      rights,
    });
    return typeof outcome === 'string' ? outcome : encodeSiteOutcome(outcome);
  });
  node.federation.offer('drill', async () => {
    const beganAt = systemClock.mono();
    const others = node.status().nodes.filter(({ self, liveness }) => !self && liveness === 'up');
    for (const { aid } of others.toSorted(() => Math.random() - 0.5)) {
      try {
        await node.request(aid, DRILL_VERB, new Uint8Array(0), JOB_MS);
        break;
      } catch (error) {
        if (!(error instanceof Fault)) throw error;
      }
    }
    // If no other machine responded, this one has run the drill itself.
    return utf8(`a drill, ${(systemClock.mono() - beganAt).toFixed(0)} ms`);
  });
}
