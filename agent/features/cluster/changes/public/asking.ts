/**
 * Lets every command ask for an approval when it is refused for lack of an admin's key, and then repeats the command
 * (docs/internals/authority.md#permits). Every command loads this file, so the code that waits loads only when needed.
 */
import { trackChanges, withEarlierSteps } from '#agent/cli/connection.ts';
import { PERMIT_PROOF } from '#agent/platform/contract/principal.ts';
import type { CommandGroup } from '#agent/platform/feature.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Right } from '#core/errors/lacking-rights.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbSpec } from '#core/node/command-line/verb.ts';

type Run = NonNullable<VerbSpec['run']>;

const furtherRights = new WeakMap<Invocation['env'], readonly Right[]>();

/** Names rights that a command will need after its first refusal, so that one approval covers them all. */
export function foresee({ env }: Invocation, rights: readonly Right[]): void {
  furtherRights.set(env, rights);
}

export function askingForPermits(groups: readonly CommandGroup[]): readonly CommandGroup[] {
  return groups.map((group) => ({ ...group, commands: group.commands.map(asking) }));
}

function asking(verb: VerbSpec): VerbSpec {
  const { run, verbs } = verb;
  return { ...verb, ...(run && { run: withPermits(run, []) }), ...(verbs && { verbs: verbs.map(asking) }) };
}

function withPermits(run: Run, tickets: readonly string[]): Run {
  return async (invocation, context) => {
    const hasChanged = trackChanges(invocation.env);
    furtherRights.delete(invocation.env);
    try {
      return await run(invocation, context);
    } catch (error) {
      const { rights = [], ticket } = (isFault(error) ? error.lacking : undefined) ?? {};
      if (!isFault(error) || ticket === undefined) throw error;
      const { runLocalChange } = await import('./terminal.ts');
      const refuseDryRun = (): never => {
        throw new Fault(error, error.message, {
          next: "Without --dry-run, the command asks for an approval. To see its plan first, use an admin's key.",
          losses: error.losses,
        });
      };
      const askAndRepeat = async (): Promise<number | undefined> => {
        // A repetition must neither make a change twice, nor take the rest of a pipe for all of it.
        const hasReadInput = !process.stdin.isTTY && process.stdin.readableDidRead;
        if (hasChanged() || hasReadInput) throw error;
        const { awaitPermit } = await import('#agent/features/cluster/approvals/public/permit.ts');
        await awaitPermit({ ticket, rights, further: furtherRights.get(invocation.env) ?? [] }, invocation, context);
        const held = [...tickets, ticket];
        const env = { ...invocation.env, ROBONET_SESSION: PERMIT_PROOF + held.join() };
        const repeated = invocation.withEnv(env);
        try {
          return await withPermits(run, held)(repeated, context);
        } catch (failure) {
          throw withEarlierSteps(failure, repeated);
        }
      };
      return runLocalChange({ plan: refuseDryRun, run: askAndRepeat }, invocation, context);
    }
  };
}
