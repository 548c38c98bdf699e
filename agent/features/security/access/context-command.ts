/** `robonet context`: the meshes that this computer operates remotely. */
import { membersSeen } from '#agent/api/remote.ts';
import { selectContext } from '#agent/cli/select-context.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { operatorSigner } from '#mesh/driver/operator-key.ts';
import {
  addContext,
  findContext,
  LOCAL_CONTEXT,
  readContexts,
  updateContexts,
} from '#mesh/driver/operator/contexts.ts';
import { login, type LoginOptions } from '#mesh/driver/operator/login.ts';
import { aidText, fingerprintOf, parseFingerprint } from '#mesh/hcth/identity-text.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';

export async function listContexts(invocation: Invocation, { output, env }: VerbContext): Promise<undefined> {
  const current = (await selectContext(invocation.text('context'), env))?.name ?? LOCAL_CONTEXT;
  const contexts = readContexts(env).contexts.map(({ name, meshId, members }) => ({
    name,
    meshId,
    members: members.map((member) => member.name),
  }));
  output.document('contexts', { current, contexts });
  const rows = contexts.map(({ name, meshId, members }) =>
    [name === current ? '*' : '', name, meshId.slice(0, 16), members.join(', ')].map((cell) => printable(cell)),
  );
  const columns = ['', 'NAME', 'MESH ID', 'MEMBERS'];
  if (rows.length > 0) output.table(columns, rows);
  if (current === LOCAL_CONTEXT)
    output.note("Commands go to this computer's agent. To save another mesh, run `robonet context add HOST`.");
  return undefined;
}

export async function saveContext(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, env, signal } = context;
  const host = invocation.argument(0) ?? '';
  const address = parseAddress(host, MESH_PORT);
  if (address === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `'${printable(host)}' is not HOST or HOST:PORT`);
  const typed = invocation.text('fingerprint');
  const expected = parseFingerprint(typed ?? '');
  if (typed !== undefined && expected === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'a fingerprint has 16 characters, as in K7QM-2XWD-P4RT-A6ZB');
  const { contexts } = readContexts(env);
  const meshOf = (aid: string): string | undefined =>
    contexts.find(({ members }) => members.some((member) => member.aid === aid))?.meshId;
  const accepts: LoginOptions['accepts'] = ({ aid }) => {
    if (expected !== undefined) return fingerprintOf(aid) === expected;
    if (meshOf(aidText(aid)) !== undefined) return true;
    throw new Fault(
      ERROR_CODE.nodeNotKnownMember,
      `${host} has the fingerprint ${fingerprintOf(aid)}, which this computer has not seen before`,
    );
  };
  const result = await login(address, { signer: await operatorSigner(env), accepts, signal }).catch(
    (error: unknown) => {
      throw isFault(error)
        ? error
        : new Fault(ERROR_CODE.agentNotRunning, `cannot reach ${host}: ${messageOf(error)}`, {
            next: 'Check the address, or name another member.',
          });
    },
  );
  result.channel.destroy();
  const { mesh, operator } = result;
  if (expected === undefined && meshOf(result.aid) !== mesh.id)
    throw new Fault(ERROR_CODE.nodeNotKnownMember, `${host} now belongs to another mesh`);
  const run = (): undefined => {
    const name = addContext(env, mesh, membersSeen(result));
    updateContexts(env, () => ({ current: name }));
    output.document('context', { action: 'add', name });
    output.line(printable(`Commands now go to ${name}, where you are ${operator.name} (${operator.role}).`));
  };
  return runLocalChange({ plan: { steps: [`save the mesh ${mesh.name} and use it`] }, run }, invocation, context);
}

export function useContext(invocation: Invocation, context: VerbContext): Promise<number> {
  const name = invocation.argument(0) ?? '';
  if (name !== LOCAL_CONTEXT) findContext(readContexts(context.env), name);
  const run = (): undefined => {
    updateContexts(context.env, () => ({ current: name }));
    context.output.document('context', { action: 'use', name });
    context.output.line(printable(`Commands now go to ${name === LOCAL_CONTEXT ? "this computer's agent" : name}.`));
  };
  return runLocalChange({ plan: { steps: [`send commands to ${name}`] }, run }, invocation, context);
}

export function removeContext(invocation: Invocation, context: VerbContext): Promise<number> {
  const { name } = findContext(readContexts(context.env), invocation.argument(0) ?? '');
  const run = (): undefined => {
    updateContexts(context.env, ({ current, contexts }) => ({
      current: current === name ? null : current,
      contexts: contexts.filter((each) => each.name !== name),
    }));
    context.output.document('context', { action: 'remove', name });
    context.output.line(printable(`Removed the context ${name}.`));
  };
  return runLocalChange({ plan: { steps: [`forget the mesh ${name}`] }, run }, invocation, context);
}
