/** `robonet https local`, `status` and `off`. */
import { isIPv4 } from 'node:net';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approvingCaller } from '#agent/features/cluster/approvals/public/approval.ts';
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { ensureLocalAuthority } from './public/local-authority.ts';
import { qrLines } from '#agent/lib/qr/qr-code.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { formatRelative } from '#core/terminal/duration.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { noteHttpsEffects } from './public/https-effects.ts';
import { errors } from './errors.ts';
import { type HttpsView, keyKind } from './https-records.ts';
import { checkResolution, type Resolution } from './resolution.ts';
import { turnOffHttps } from './public/changes.ts';

/** Polls the state of HTTPS until `isReady` accepts it. Returns the last state if the time runs out. */
export async function awaitView(
  client: AgentClient,
  signal: AbortSignal,
  withinMs: number,
  isReady: (view: HttpsView) => boolean | Promise<boolean>,
): Promise<HttpsView> {
  const deadline = systemClock.mono() + withinMs;
  for (;;) {
    const view = await client.call('ingress.https', {}, { signal });
    if ((await isReady(view)) || systemClock.mono() > deadline) return view;
    await systemClock.sleep(SECOND, { signal });
  }
}

export async function resolutionOf(client: AgentClient, { domain }: HttpsView): Promise<Resolution | undefined> {
  if (domain === null || domain.addresses.length === 0) return undefined;
  const links = (await client.call('ingress.list', {})).flatMap((each) => each.links);
  return checkResolution(domain.settings, domain.addresses, links.filter(isIPv4));
}

export const notServed = ({ problems }: HttpsView): Fault =>
  new Fault(errors.httpsNotReady, printable(['no node serves the certificate yet', ...problems].join('; ')));

/** Runs `https local`. The authority's key is created and encrypted on this computer. */
export async function setLocal(invocation: Invocation, context: VerbContext): Promise<number> {
  const client = clientFor(invocation);
  const before = await client.call('ingress.https', {}, { signal: context.signal });
  const renews = invocation.flag('renew');
  await noteHttpsEffects(client, context, 'local');
  const making = 'make a certificate for all names in .local and .internal, and redirect their HTTP to HTTPS';
  const steps = [before.local === null || renews ? making : 'show the existing certificate'];
  const run = (): Promise<undefined> => serveLocal(client, renews, context);
  return runLocalChange({ method: 'secrets.set', plan: { steps }, run }, invocation, context);
}

async function serveLocal(client: AgentClient, renews: boolean, context: VerbContext): Promise<undefined> {
  const { output, signal } = context;
  const certificate = await ensureLocalAuthority(client, approvingCaller(client, context), renews);
  const view = await awaitView(client, signal, MINUTE, ({ local }) => local?.link != null);
  if (view.local?.link == null) throw notServed(view);
  const { link, fingerprint } = view.local;
  output.document('https-local', { certificate, fingerprint, link });
  output.note(
    'Every app is at https://NAME.local. To install the certificate on a phone, scan this code or open the link:',
    ...qrLines(link),
    link,
    `SHA-256 fingerprint: ${fingerprint}`,
  );
  if (!process.stdout.isTTY) output.line(...certificate.trimEnd().split('\n'));
  return undefined;
}

export async function showStatus(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const client = clientFor(invocation);
  const view = await client.call('ingress.https', {}, { signal });
  const resolution = await resolutionOf(client, view);
  const { local, domain, problems } = view;
  const listed = (nodes: readonly string[]): string => nodes.join(', ') || 'no node';
  const lines: string[] = [];
  if (domain !== null) {
    const { settings, expiresAt, nodes, renewers, step } = domain;
    lines.push(
      `https://NAME.${settings.domain}`,
      `  expiry       ${expiresAt === null ? 'no certificate yet' : formatRelative(expiresAt, systemClock.wall())}`,
      `  served by    ${listed(nodes)}`,
      `  renewed by   ${listed(renewers)}, through ${settings.provider}${step === null ? '' : `; now ${step}`}`,
    );
  }
  if (local !== null)
    lines.push('https://NAME.local', `  served by    ${listed(local.nodes)}`, `  fingerprint  ${local.fingerprint}`);
  if (lines.length === 0)
    lines.push(
      'HTTPS for all names is off. Run `robonet https domain DOMAIN`, or `robonet https local` if you have no domain.',
    );
  lines.push(...(resolution?.lines ?? []), ...problems.map((problem) => `Problem: ${problem}`));
  output.document('https-status', { ...view, resolution: resolution?.state ?? null });
  output.line(...lines.map((line) => printable(line)));
}

export function turnOff(invocation: Invocation, context: VerbContext): Promise<number> {
  const kind = keyKind.safeParse(invocation.argument(0)).data;
  if (kind === undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, 'say `robonet https off domain` or `robonet https off local`');
  return runChange(turnOffHttps, { kind }, invocation, context, { document: 'https-off' });
}
