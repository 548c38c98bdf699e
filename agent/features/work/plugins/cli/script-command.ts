/** `robonet plugin script`: a raw script at tier 4, run as a task on each node. */
import { decodeText } from '#core/node/text-encoding.ts';
import { createReadStream } from 'node:fs';
import { clientFor } from '#agent/cli/connection.ts';
import {
  approveHighRiskCommand,
  planHighRiskCommand,
} from '#agent/features/cluster/changes/public/high-risk-command.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { rolloutPolicyOf, runEverywhere } from '#agent/features/work/tasks/public/run-all.ts';
import { findMember, membersOf } from '#agent/platform/peers/selection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble } from '#core/node/read-text-file.ts';
import { formatBytes } from '#core/terminal/size.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { SHOWN_CHARACTERS } from '#mesh/approvals/order-text.ts';
import { errors } from '../model/errors.ts';
import { PLUGIN_LIMITS as LIMITS } from '../model/limits.ts';
import { sha256 } from '../package/package.ts';
import { SCRIPT_SKILL } from '../model/tiers.ts';

/** The longest list of node names in a script's approval, because an operation's input is limited to 2 KB. */
const NAMES_CHARACTERS_MAX = 400;

export async function runScript(invocation: Invocation, context: VerbContext): Promise<number> {
  const { signal } = context;
  const client = clientFor(invocation);
  const nodes = targetsOf(await client.call('status', {}, { signal }), invocation);
  const text = await readScript(invocation.argument(0) ?? '-');
  const names = nodes.map(({ name }) => name).join(', ');
  const ids = nodes.map(({ aid }) => aid);
  const script = {
    digest: sha256(text),
    nodes: names.slice(0, NAMES_CHARACTERS_MAX),
    start: text.slice(0, SHOWN_CHARACTERS.start),
  };
  const step = `run script ${script.digest.slice(0, 12)} on ${names}`;
  const operation = { name: 'plugins.run-script', input: script, nodes: ids, step } as const;
  const needsApproval = nodes.length > 1;
  const order = {
    command: [SCRIPT_SKILL, text],
    isSkill: true,
    environment: {},
    timeoutMs: 2 * LIMITS.scriptMsMax,
    memoryBytes: null,
    input: false,
  };
  const plan = async () => (needsApproval ? planHighRiskCommand(operation, invocation, context) : { steps: [step] });
  const run = async (): Promise<number> => {
    if (needsApproval) await approveHighRiskCommand(operation, invocation, context);
    else await client.call('plugins.allow-script', { node: ids[0] ?? '', script }, { signal });
    const options = { rollout: rolloutPolicyOf(invocation), files: [], live: false };
    return runEverywhere(client, { ...order, needs: '', on: ids, among: null }, context, options);
  };
  return runLocalChange({ method: 'run', plan, run }, invocation, context);
}

function targetsOf(status: StatusView, invocation: Invocation): readonly NodeView[] {
  const members = membersOf(status);
  const on = invocation.texts('on');
  if (on.length === 0 && !invocation.flag('all'))
    throw new Fault(ERROR_CODE.invalidCommandLine, 'say where to run it', { next: 'Add --on NODE or --all.' });
  const isReady = ({ self, liveness, capabilities }: NodeView): boolean =>
    (self || liveness === 'up') && capabilities?.skills.includes(`skill=${SCRIPT_SKILL}`) === true;
  const nodes = on.length === 0 ? members.filter(isReady) : [...new Set(on.map((name) => findMember(members, name)))];
  const offline = nodes.find(({ self, liveness }) => !self && liveness !== 'up')?.name;
  if (offline !== undefined)
    throw new Fault(errors.pluginsUnsupported, `${offline} is offline`, {
      next: 'Bring it online, or name another node with --on.',
    });
  const closed = nodes.find((node) => !isReady(node))?.name;
  if (nodes.length > 0 && closed === undefined) return nodes;
  throw new Fault(
    errors.pluginsUnsupported,
    closed === undefined ? 'no online node has opted in to raw scripts' : `${closed} has not opted in to raw scripts`,
    {
      next: `Run \`robonet config set plugins.scripts true --node ${closed ?? 'NODE'}\`.`,
    },
  );
}

async function readScript(path: string): Promise<string> {
  const invalid = (text: string): Fault =>
    new Fault(errors.invalidPlugin, text, {
      effect: 'Nothing has run.',
      changedNothing: true,
      next: 'Give a text file, or pipe the script in.',
    });
  let bytes = Buffer.alloc(0);
  try {
    for await (const chunk of (path === '-' ? process.stdin : createReadStream(path)) as AsyncIterable<Buffer>) {
      bytes = Buffer.concat([bytes, chunk]);
      if (bytes.length > LIMITS.scriptBytesMax)
        throw invalid(`the script is larger than ${formatBytes(LIMITS.scriptBytesMax)}`);
    }
  } catch (error) {
    throw isFault(error) ? error : invalid(`${path}: ${fileTrouble(error)}`);
  }
  const text = decodeText(bytes).replaceAll('\r\n', '\n');
  if (text.trim() === '' || text.includes('\0')) throw invalid('the script is empty or not UTF-8 text');
  return text;
}
