/** `robonet ui enable`. The client makes the key of the mesh's certificate. */
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved, approvingCaller } from '#agent/features/cluster/approvals/public/approval.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { noteHttpsEffects } from '#agent/features/deploy/ingress/public/https-effects.ts';
import { ensureLocalAuthority } from '#agent/features/deploy/ingress/public/local-authority.ts';
import { bareName } from '#agent/features/deploy/ingress/public/publish-options.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { SECOND } from '#core/time/time.ts';
import { errors } from './errors.ts';

const SERVED_WITHIN_S = 30;
/**
 * The number of seconds for which the page's name must stay served. A port that is taken, or another machine with the
 * name, shows only after the first attempt.
 */
const STABLE_S = 3;

export async function enablePage(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const typed = invocation.text('name');
  const { name } = await client.call('ui.enable', { name: typed && bareName(typed), dryRun: true }, { signal });
  const url = `https://${name}.local`;
  await noteHttpsEffects(client, context, 'local');
  const steps = [`serve the web page at ${url}, with the mesh's own certificate`];
  const run = async (): Promise<undefined> => {
    await ensureLocalAuthority(client, approvingCaller(client, context));
    const { request } = await client.call('ui.enable', { name }, { signal });
    await approved(client, { request, value: null }, context);
    output.note(`Waiting for a node to answer for ${name}.local.`);
    await untilServed(client, name, signal);
    output.document('ui-status', await client.call('ui.status', {}, { signal }));
    output.line(`The page is at ${url}`);
    output.note('Sign a phone or browser in with `robonet ui pair`.');
    return undefined;
  };
  return runLocalChange({ plan: { steps }, run }, invocation, context);
}

async function untilServed(client: AgentClient, name: string, signal: AbortSignal): Promise<void> {
  let servedS = 0;
  for (let waitedS = 0; servedS < STABLE_S; waitedS += 1) {
    await systemClock.sleep(SECOND, { signal });
    const view = (await client.call('ingress.list', {}, { signal })).find((each) => each.name === name);
    servedS = view?.node == null ? 0 : servedS + 1;
    if (servedS === 0 && waitedS >= SERVED_WITHIN_S)
      throw new Fault(
        errors.pageNameUnusable,
        [`no node answers for ${name}.local`, ...(view?.problems ?? [])].join('; '),
        {
          effect: 'The page is turned on, and answers as soon as a node can serve it.',
          next: 'See `robonet status`, or choose another name with `robonet ui enable --name NAME`.',
        },
      );
  }
}
