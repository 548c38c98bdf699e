/** An admin's web page, without the browser. */
import { SOCKET_PATH } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approved } from '#agent/features/cluster/approvals/public/approval.ts';
import { startOperation } from '#agent/features/cluster/operations/public/client.ts';
import { operate, signerOf } from '#agent/features/cluster/operations/public/command.ts';
import { Invocation } from '#core/node/command-line/invocation.ts';
import { Output } from '#core/node/command-line/output.ts';
import { SHARED_FOLDER } from './os/files.ts';

/** Presses a button of the page that the machine serves. With `closesTab`, it only starts an operation. */
export async function press(world, actionOf, values, machine = world.machines[0], { closesTab = false } = {}) {
  const process = machine.spawn();
  const pressed = process.run(async () => {
    const env = { HOME: SHARED_FOLDER };
    const api = clientFor(new Invocation([], { socket: SOCKET_PATH }, env));
    const silent = { write: () => undefined };
    const context = { env, signal: new AbortController().signal, output: new Output(silent, silent, {}, {}) };
    const action = await actionOf(api);
    const fields = await action.form?.();
    const { id: plan, steps, losses = [], warnings = [] } = await action.preview(values);
    const { message, code, download } = await action.run({
      api,
      values,
      plan,
      progress: () => undefined,
      signer: () => signerOf(api, context),
      operate: async (kind, input, options = {}) =>
        closesTab
          ? startOperation(api, kind, input, options, await signerOf(api, context))
          : operate(api, kind, input, context, options),
      approved: (request) => approved(api, { request, value: null }, context),
    });
    world.checkWording([...losses, ...steps, ...warnings, message ?? ''].join('\n'));
    return { fields, steps: steps.join(' '), warnings: [...losses, ...warnings], message, code, download };
  });
  return pressed.finally(() => process.kill());
}

/** The text of the dialog that a button opens, on the page that the machine serves. */
export function preview(actionOf, values, machine): Promise<string> {
  const process = machine.spawn();
  const shown = process.run(async () => {
    const api = clientFor(new Invocation([], { socket: SOCKET_PATH }, { HOME: SHARED_FOLDER }));
    const { steps, losses = [], warnings = [] } = await (await actionOf(api)).preview(values);
    return [...losses, ...steps, ...warnings].join('\n');
  });
  return shown.finally(() => process.kill());
}
