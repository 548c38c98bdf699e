/** `init` and `join` first install the agent, so that the node survives a reboot and its user needs no sudo afterwards. */
import { type AgentClient, SOCKET_PATH } from '#agent/api/client.ts';
import { localClient } from '#agent/cli/connection.ts';
import { answering } from '#agent/api/answering.ts';
import { describeStep, type ServiceStep } from '#agent/service/plan.ts';
import { hasSystemd, NO_SYSTEMD_NOTE, perform, requireRoot, setupPlan } from '#agent/service/service.ts';
import { shareSocket } from '#agent/service/socket-group.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';

/**
 * Returns the steps that install the agent before `init` or `join`. There are none with `--no-start`, with another
 * socket, or on a node that already has a mesh.
 */
export async function setupSteps(invocation: Invocation, { signal }: VerbContext): Promise<readonly ServiceStep[]> {
  const client = localClient(invocation);
  const mayInstall = invocation.flag('start') && client.path === SOCKET_PATH;
  try {
    const { mesh } = await client.call('status', {}, { signal });
    return mayInstall && mesh === null && process.getuid?.() === 0 ? await setupPlan(true) : [];
  } catch (error) {
    if (!mayInstall || !isFault(error, ERROR_CODE.agentNotRunning)) throw error;
    requireRoot();
    return await setupPlan(false);
  }
}

/** A client of the running agent, which is installed and started first if necessary. */
export async function installedAgent(invocation: Invocation, context: VerbContext): Promise<AgentClient> {
  const { output, signal } = context;
  const client = localClient(invocation);
  const steps = await setupSteps(invocation, context);
  if (steps.length > 0)
    output.note(hasSystemd() ? 'installing the robonet service, which starts at boot' : NO_SYSTEMD_NOTE);
  for (const warning of await perform(steps, (step) => output.detail(describeStep(step)))) output.note(warning);
  await answering(client, signal);
  if (steps.length > 0) shareSocket();
  return client;
}
