/** `robonet https domain` and `renew`. */
import { generateKeyPairSync } from 'node:crypto';
import { domainToASCII } from 'node:url';
import type { AgentClient } from '#agent/api/client.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { approvingCaller } from '#agent/features/cluster/approvals/public/approval.ts';
import { runChange, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { DNS_PROVIDERS, DNS_SECRET } from './public/https.ts';
import { seal } from '#agent/lib/secrets/envelope.ts';
import { SECRET_BYTES_MAX } from '#agent/lib/secrets/limits.ts';
import { readValue } from '#agent/lib/secrets/read-value.ts';
import type { Outcome } from '#agent/platform/changes/change.ts';
import { validate } from '#agent/platform/codec/validate.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { readTextFile } from '#core/node/read-text-file.ts';
import { printable } from '#core/terminal/table.ts';
import { MINUTE, SECOND } from '#core/time/time.ts';
import { parseAddress } from '#mesh/membership/address-policy.ts';
import { plainTokenOf, porkbunKeysOf, tsigKeyOf } from './acme/tokens.ts';
import { noteHttpsEffects } from './public/https-effects.ts';
import { errors } from './errors.ts';
import { awaitView, notServed, resolutionOf } from './https-command.ts';
import { audienceOf, type DomainSettings, domainSettings } from './https-records.ts';
import { renewCertificate } from './public/changes.ts';

const LETS_ENCRYPT = 'https://acme-v02.api.letsencrypt.org/directory';
const TOKENS = {
  cloudflare: { check: plainTokenOf, what: 'a Cloudflare API token with Zone Read and DNS Edit' },
  porkbun: { check: porkbunKeysOf, what: 'both Porkbun API keys, separated by a space' },
  duckdns: { check: plainTokenOf, what: 'your Duck DNS token' },
  rfc2136: { check: tsigKeyOf, what: 'the TSIG key as hmac-sha256:KEY_NAME:SECRET' },
} as const;

const usage = (text: string): Fault => new Fault(ERROR_CODE.invalidCommandLine, printable(text));

/** Runs `https domain`. The DNS token is read and encrypted on this computer. */
export async function setDomain(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const before = await client.call('ingress.https', {}, { signal });
  const settings = settingsOf(invocation, before.domain?.settings);
  const nodes =
    [invocation.texts('on'), before.domain?.renewers ?? []].find(({ length }) => length > 0) ?? before.keyNodes;
  const readers = await client.call('secrets.readers', { name: DNS_SECRET, nodes }, { signal });
  await noteHttpsEffects(client, context, settings.domain);
  const plan = async (): Promise<{ steps: string[] }> => {
    if (invocation.text('tokenFile') !== undefined) await readToken(invocation, settings, context);
    const steps = [
      `store the token for ${readers.map(({ name }) => name).join(', ')}`,
      `get a certificate for *.${settings.domain} from ${new URL(settings.directory).host}`,
      `${settings.record === 'manual' ? 'print' : 'set'} its address record`,
    ];
    return { steps };
  };
  const run = async (): Promise<undefined> => {
    const token = await readToken(invocation, settings, context);
    const accountKey = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({
      type: 'pkcs8',
      format: 'pem',
    });
    const envelope = seal(DNS_SECRET, JSON.stringify({ audience: audienceOf(settings), token, accountKey }), readers);
    const callApproved = approvingCaller(client, context);
    await callApproved('secrets.set', { name: DNS_SECRET, envelope });
    await callApproved('ingress.set-https', { domain: settings });
    const { message, details = [], result = {} } = await awaitCertificate(client, settings, context);
    output.document('https-status', result);
    output.line(message, ...details);
  };
  return runLocalChange({ method: 'secrets.set', plan, run }, invocation, context);
}

/** Runs `https renew`. Unlike the web page's button, the command waits until the new certificate is in use. */
export function renew(invocation: Invocation, context: VerbContext): Promise<number> {
  const run: typeof renewCertificate.run = async (settings, runner) => {
    await renewCertificate.run(settings, runner);
    return awaitCertificate(clientFor(invocation), settings, context);
  };
  return runChange({ ...renewCertificate, run }, {}, invocation, context, { document: 'https-status' });
}

async function awaitCertificate(
  client: AgentClient,
  settings: DomainSettings,
  context: VerbContext,
): Promise<Outcome<object>> {
  const { output, signal } = context;
  const failed = (text: string): Fault => new Fault(errors.httpsNotReady, printable(text));
  const told = new Set<string>();
  const issued = await awaitView(client, signal, 40 * MINUTE, ({ domain }) => {
    if (domain === null) return true;
    const { step, failure, isIssued } = domain;
    if (step !== null && !told.has(step)) output.note(printable(`*.${settings.domain}: ${step}`));
    told.add(step ?? '');
    return failure !== null || (isIssued && step === null);
  });
  if (issued.domain?.isIssued !== true || issued.domain.failure !== null)
    throw failed(issued.domain?.failure ?? 'no certificate was issued in time');

  const served = await awaitView(client, signal, MINUTE, ({ domain }) => domain?.addresses.length !== 0);
  if (served.domain?.addresses.length === 0) throw notServed(served);
  output.note('The certificate is in use. Checking the address record.');
  const isManual = settings.record === 'manual';
  const view = await awaitView(client, signal, isManual ? 5 * SECOND : 2 * MINUTE, async (each) => {
    const state = (await resolutionOf(client, each))?.state;
    return state === 'ok' || state === 'blocked' || each.domain?.recordFailure !== null;
  });
  if (view.domain?.recordFailure != null) throw failed(`the address record was not set: ${view.domain.recordFailure}`);
  const resolution = await resolutionOf(client, view);
  output.line(...(resolution?.lines ?? []));
  if (resolution?.state !== 'ok' && !isManual)
    throw failed(`the certificate is in use, but *.${settings.domain} does not lead to the mesh from this computer`);
  const links = (await client.call('ingress.list', {}, { signal })).flatMap((each) => each.links);
  return {
    message: `Every app ${resolution?.state === 'ok' ? 'is' : 'will then be'} at https://NAME.${settings.domain}. The certificate renews itself.`,
    details: links.filter((link) => link.endsWith(`.${settings.domain}`)).map((link) => `  ${link}`),
    result: { ...view, resolution: resolution?.state ?? null },
  };
}

/**
 * Returns the domain's settings from the options. Options that are left out keep their values, but the DNS provider's
 * options do so only for the same domain and provider.
 */
function settingsOf(invocation: Invocation, before: DomainSettings | undefined): DomainSettings {
  const typed = invocation.argument(0) ?? '';
  const domain = domainToASCII(typed.trim().replace(/^(?:https?:\/\/)?(?:\*\.)?|[./]+$/gi, ''));
  if (!domainSettings.shape.domain.safeParse(domain).success)
    throw usage(`'${typed}' is not a domain such as home.example.com; without one, use \`robonet https local\``);
  const known = before?.domain === domain ? before : undefined;
  const provider =
    invocation.text('dns') ?? known?.provider ?? (domain.endsWith('.duckdns.org') ? 'duckdns' : undefined);
  if (provider === undefined) throw usage(`say who hosts the DNS of ${domain}: --dns ${DNS_PROVIDERS.join('|')}`);
  const kept = known?.provider === provider ? known : undefined;
  const directory = invocation.text('acmeDirectory') ?? before?.directory ?? LETS_ENCRYPT;
  const settings = validate(domainSettings, {
    domain,
    provider,
    endpoint: invocation.text('dnsEndpoint')?.replace(/\/$/, '') ?? kept?.endpoint,
    resolver: invocation.text('resolver') ?? kept?.resolver,
    record: invocation.text('record') ?? kept?.record ?? (provider === 'script' ? 'manual' : 'auto'),
    directory,
    directoryCa:
      readCa(invocation.text('acmeCa')) ?? (directory === before?.directory ? before.directoryCa : undefined),
    email: invocation.text('email') ?? before?.email,
    reissue: before?.reissue,
  });
  checkProvider(settings);
  return settings;
}

function checkProvider({ provider, domain, endpoint = '', resolver, record }: DomainSettings): void {
  if (resolver !== undefined && parseAddress(resolver, 53) === undefined) throw usage('--resolver needs HOST[:PORT]');
  if (provider === 'rfc2136') {
    if (parseAddress(endpoint, 53) === undefined) throw usage('name the DNS server with --dns-endpoint HOST[:PORT]');
  } else if (provider === 'script') {
    if (!endpoint.startsWith('/')) throw usage("give the script's full path on the nodes with --dns-endpoint");
    if (record !== 'manual') throw usage('a script sets no address record; leave out --record');
  } else if (endpoint !== '') {
    if (!/^https?:$/.test(URL.parse(endpoint)?.protocol ?? ''))
      throw usage(`--dns-endpoint needs a URL for ${provider}`);
  } else if (provider === 'duckdns' && !domain.endsWith('.duckdns.org'))
    throw usage('Duck DNS hosts only NAME.duckdns.org');
}

function readCa(file: string | undefined): string | undefined {
  if (file === undefined) return undefined;
  const read = readTextFile(file, SECRET_BYTES_MAX);
  if (read.kind === 'problem') throw usage(`${file}: ${read.why}`);
  return read.text;
}

async function readToken(
  invocation: Invocation,
  { provider }: DomainSettings,
  { output, signal }: VerbContext,
): Promise<string> {
  const file = invocation.text('tokenFile');
  if (provider === 'script') return file === undefined ? '' : readValue(file, signal);
  const { check, what } = TOKENS[provider];
  if (file === undefined && process.stdin.isTTY) output.note(`Enter ${what}.`);
  const token = await readValue(file, signal).catch((error: unknown) => {
    if (!(error instanceof Fault) || signal.aborted) throw error;
    throw new Fault(ERROR_CODE.invalidCommandLine, `no token: ${error.message}`, {
      next: `Give ${what}, on standard input or with --token-file.`,
    });
  });
  check(token);
  return token;
}
