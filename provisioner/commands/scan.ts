/** `provision --scan`: shows the LAN while it is scanned, lets the user choose hosts, and provisions them. */
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT, type ExitCode } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatDuration } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { readContexts } from '#mesh/driver/operator/contexts.ts';
import { NO_SSH_SERVER } from '#provisioner/discover/merge.ts';
import { scan, type ScanResult } from '#provisioner/discover/scan.ts';
import type { HostRow } from '#provisioner/discover/sighting.ts';
import { userName } from '#provisioner/os/account.ts';
import { scanLines, scanPlainLine } from '#provisioner/screens/scan-table.ts';
import { nodesSchema, readReply, statusSchema } from '#provisioner/sponsor/agent-replies.ts';
import { sessionHere } from '#provisioner/ssh/here.ts';
import { colonize } from './colonize.ts';
import type { NamedHost } from './reach.ts';
import type { RunContext } from './run-context.ts';

const timeoutMsDefault = 10_000;
const SSH_ADVICE =
  'Raspberry Pi OS runs an SSH server only if you enabled it in Imager, and starts it some minutes into the first boot. Scan again then.';

/** Scans, and then provisions if there is a terminal or `--yes`. */
export async function scanAndChoose(
  invocation: Invocation,
  context: VerbContext,
  runContext: RunContext,
): Promise<ExitCode> {
  const { output } = context;
  const timeout = invocation.value('timeout');
  const shown = new Map<string, string>();
  const own = await ownMesh();
  const result = await scan({
    timeoutMs: typeof timeout === 'number' ? timeout : timeoutMsDefault,
    stay: typeof timeout === 'number',
    sweep: invocation.flag('sweep'),
    ownMeshTag: own.tag,
    operatedMeshTags: readContexts(context.env).contexts.map(({ meshId }) => meshId.slice(0, 16)),
    memberArch: own.arch,
    signal: context.signal,
    onRows: (rows) => {
      if (runContext.live.enabled)
        runContext.live.show(['', ...scanLines(rows, output.notePalette), '', output.notePalette.dim('looking …')]);
      else if (!invocation.flag('yes') || output.verbose)
        for (const row of rows) {
          // Without a terminal, print a line when a machine is first classified and whenever that changes.
          if (shown.get(row.address) !== row.standing && row.standing !== 'unreachable')
            output.note(scanPlainLine(row));
          shown.set(row.address, row.standing);
        }
    },
  });
  runContext.live.clear();
  if (context.signal.aborted) return EXIT.interrupted;
  if (!result.interfaces.some((verdict) => verdict.used))
    throw new Fault(
      ERROR_CODE.noNetworkToScan,
      `no network interface can be scanned: ${result.interfaces.map((verdict) => `${verdict.name} ${verdict.text}`).join('; ')}`,
    );
  output.line(...(result.rows.length === 0 ? [] : scanLines(result.rows, output.palette)));
  for (const line of aboutScan(result)) output.note(line);
  const candidates = result.rows.filter((row) => row.standing === 'candidate');
  const going = invocation.flag('yes') || (runContext.asker.present && candidates.length > 0);
  if (!going || candidates.length === 0) {
    output.document('scan', scanDocument(result));
    return result.rows.length === 0 ? EXIT.unavailable : EXIT.ok;
  }
  const chosen = invocation.flag('yes') ? candidates : await choose(candidates, runContext);
  if (chosen.length === 0) {
    output.note('nothing chosen; nothing was changed');
    return EXIT.ok;
  }
  const user = await loginName(chosen, invocation, runContext, context.env);
  return await colonize(
    chosen.map((row) => hostOfRow(row, user)),
    invocation,
    context,
    runContext,
  );
}

async function choose(candidates: readonly HostRow[], runContext: RunContext): Promise<readonly HostRow[]> {
  const chosen = await runContext.asker.choose(
    'Which machines should join? (arrows move, space selects, enter continues)',
    candidates.map((row) => ({
      value: row.address,
      label: `${printable(row.name ?? row.address)}  ${row.address}`,
      hint: [row.maker, row.os].filter((text) => text !== null).join(', '),
    })),
    [],
  );
  return candidates.filter((row) => chosen?.includes(row.address) === true);
}

/** Prompts once for the login name of all chosen hosts. Returns null if `--user` is given or there is no terminal. */
async function loginName(
  chosen: readonly HostRow[],
  invocation: Invocation,
  runContext: RunContext,
  env: NodeJS.ProcessEnv,
): Promise<string | null> {
  if (invocation.text('user') !== undefined || !runContext.asker.present) return null;
  const first = chosen[0];
  const usual =
    first === undefined ? '' : (await runContext.reach.route({ host: first.address, user: null, port: null })).user;
  // Without a `User` in the SSH configuration, the route has the local account's name.
  const isConfigured = usual !== userName(env);
  const offersPi = !isConfigured && chosen.every((row) => row.maker === 'Raspberry Pi');
  return await runContext.asker.text('Log in as which user?', offersPi ? 'pi' : usual);
}

/**
 * Turns a scan result into a host to provision. It connects by IP address, and uses the announced name only as a label.
 */
export function hostOfRow(row: HostRow, user: string | null): NamedHost {
  return {
    label: row.name ?? row.address,
    host: row.address,
    user,
    port: row.sshPort === 22 ? null : row.sshPort,
    passwordFile: null,
    sudoPasswordFile: null,
  };
}

/**
 * Gets from the local agent the mesh's tag (the start of its ID), by which a scan recognises its nodes, and their
 * architectures by fingerprint.
 */
async function ownMesh(): Promise<{ readonly tag: string | null; readonly arch: ReadonlyMap<string, string> }> {
  const here = sessionHere();
  const [status, nodes] = await Promise.all(
    ['status', 'nodes'].map((verb) =>
      here.run({ argv: ['robonet', verb, '--json'], timeoutMs: 10_000 }).catch(() => undefined),
    ),
  );
  const own = status === undefined ? null : readReply(status, statusSchema);
  const listed = nodes === undefined ? null : readReply(nodes, nodesSchema);
  return {
    tag: own?.kind === 'reply' && own.value.mesh !== null ? own.value.mesh.id.slice(0, 16) : null,
    arch: new Map(
      listed?.kind === 'reply'
        ? listed.value.nodes.flatMap(({ fingerprint, capabilities }) =>
            capabilities === null || capabilities === undefined ? [] : [[fingerprint, capabilities.arch] as const],
          )
        : [],
    ),
  };
}

/** Describes how the scan was done and, if nothing was found, what to check. */
function aboutScan(result: ScanResult): readonly string[] {
  const used = result.interfaces.filter((verdict) => verdict.used);
  const passed = result.interfaces.filter((verdict) => !verdict.used);
  const lines = [
    `${result.rows.length} machine${result.rows.length === 1 ? '' : 's'} in ${formatDuration(result.milliseconds)} on ${used.map((verdict) => verdict.name).join(', ')}`,
  ];
  lines.push(...result.skipped.map((text) => `not swept: ${text}`), ...result.problems);
  const lacksSsh = ({ standing, because }: HostRow): boolean =>
    standing === 'unreachable' && because.endsWith(NO_SSH_SERVER);
  if (result.rows.some(lacksSsh)) lines.push(SSH_ADVICE);
  if (result.rows.length > 0) return lines;
  return [
    'Found nothing.',
    ...used.map((verdict) => `  searched     ${verdict.name}: ${verdict.text}`),
    ...passed.map((verdict) => `  not searched ${verdict.name}: ${verdict.text}`),
    '  check        are the machines powered, and is their link light on? a board may need a minute to boot: --timeout 60s',
    '  check        Wi-Fi: "AP isolation" or a guest network blocks traffic between machines; try a cable',
    '  check        VLAN or another subnet: name the machines by address (provision pi@192.168.7.20)',
    '  check        a local firewall that drops UDP 5353; `provision doctor` checks this machine',
    ...(result.swept.length > 0
      ? []
      : ['  next         provision --scan --sweep also probes port 22 of every local address']),
    ...lines.slice(1),
  ];
}

function scanDocument(result: ScanResult): object {
  const { rows: hosts, swept, skipped, problems, milliseconds } = result;
  const interfaces = result.interfaces.map(({ name, used, reason, text }) => ({ name, used, reason, text }));
  return { hosts, interfaces, swept, skipped, problems, milliseconds };
}
