import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { isLoopback, securityNotes } from '#agent/platform/http/settings.ts';
import { clientFor, selectClient, socketPath } from '#agent/cli/connection.ts';
import { listenSettings } from '#agent/cli/listen-settings.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import { Fault, ignoreFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { renderPairs } from '#core/terminal/table.ts';
import { type Credentials, REGION } from './credentials.ts';
import { disableEndpoint, enableEndpoint } from './public/changes.ts';
import { S3_PORT } from './public/limits.ts';

/** Returns the shell `export` lines that configure AWS tools, restic and rclone for the endpoint. */
export function shellVariables(url: string | undefined, { accessKeyId, secretAccessKey }: Credentials): string[] {
  const aws = {
    AWS_ENDPOINT_URL: url,
    AWS_REGION: REGION,
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
  };
  const rclone = Object.entries({ TYPE: 's3', PROVIDER: 'Other', ENV_AUTH: 'true', ENDPOINT: url }).map(
    ([name, value]) => [`RCLONE_CONFIG_ROBONET_${name}`, value],
  );
  return [...Object.entries(aws), ...rclone].map(
    ([name, value = `http://127.0.0.1:${S3_PORT}`]) => `export ${name}='${value}'`,
  );
}

/** Returns the node that the command talks to, unless that node is this computer. */
export async function otherNode(invocation: Invocation): Promise<string | undefined> {
  const client = clientFor(invocation);
  if ((await client.remote()) === undefined) return undefined;
  const { self } = await client.call('status', {});
  const local = await selectClient(socketPath(invocation), 'local', invocation.env)
    .call('status', {})
    .catch(ignoreFault);
  return local?.self.aid === self.aid ? undefined : self.name;
}

/** Throws if `--env` would print an address that only programs on another node can reach. `url` is undefined if the endpoint is off. */
export function requireReachable(
  url: string | undefined,
  node: string | undefined,
  outcome: { readonly effect: string; readonly changedNothing?: boolean },
): void {
  if (node === undefined || (url !== undefined && !isLoopbackUrl(url))) return;
  throw new Fault(
    ERROR_CODE.invalidCommandLine,
    `the S3 endpoint of ${node} does not listen on the network, so this computer cannot reach it`,
    {
      ...outcome,
      next: `Open it to the network with \`robonet store s3 --listen :${S3_PORT}\`, or run this command on ${node}.`,
    },
  );
}

function isLoopbackUrl(url: string): boolean {
  const { hostname } = new URL(url);
  return hostname === '[::1]' || isLoopback(hostname);
}

export async function s3(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  if (invocation.flag('off')) return runChange(disableEndpoint, {}, invocation, context, { document: 'store-s3' });
  const wanted = listenSettings(invocation, S3_PORT);
  const isGiven =
    (['listen', 'tls', 'tlsCert'] as const).some((name) => invocation.value(name) !== undefined) ||
    wanted.allowedHosts.length > 0;
  const listen = isGiven ? { ...wanted, allowedHosts: [...wanted.allowedHosts] } : undefined;
  const change: typeof enableEndpoint = {
    ...enableEndpoint,
    async run(resolved, runner) {
      const outcome = await enableEndpoint.run(resolved, runner);
      if (invocation.flag('printCert') && outcome.result?.certificate === null)
        throw new Fault(ERROR_CODE.invalidCommandLine, 'the S3 endpoint does not use TLS, so it has no certificate', {
          effect: 'The endpoint is on.',
          next: `Add --tls or --listen :${S3_PORT}.`,
        });
      if (invocation.flag('env'))
        requireReachable(outcome.result?.urls[0], await otherNode(invocation), { effect: 'The endpoint is on.' });
      return outcome;
    },
  };
  return runChange(change, { listen, rotate: invocation.flag('rotate') }, invocation, context, {
    document: 'store-s3',
    print: ({ result }) => result && printAccess(result, invocation, context),
  });
}

function printAccess(access: OutputOf<Api['s3.enable']>, invocation: Invocation, { output }: VerbContext): void {
  const { urls, region, accessKeyId, secretAccessKey, certificate } = access;
  const [url = ''] = urls;
  const printsCertificate = invocation.flag('printCert');
  if (printsCertificate) output.line(certificate?.trimEnd() ?? '');
  else if (invocation.flag('env')) output.line(...shellVariables(url, access));
  else
    output.line(
      ...renderPairs([
        ['endpoint', urls.join(', ')],
        ['region', region],
        ['access key', accessKeyId],
        ['secret key', secretAccessKey],
      ]),
    );
  output.note(...securityNotes(access));
  if (certificate !== null && !printsCertificate)
    output.note(
      'if a client rejects the certificate, give it the output of `robonet store s3 --print-cert` as its CA file',
    );
  if (!invocation.flag('env') && isLoopbackUrl(url))
    output.note(`only programs on that node can connect; for the network, add --listen :${S3_PORT}`);
}
