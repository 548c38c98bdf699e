import { get } from 'node:http';
import { get as getSecure } from 'node:https';
import { messageOf } from '#core/node/command-line/report.ts';
import { describeFailure, probePort } from '#mesh/transport/probe.ts';
import type { ProbeRequest, ProbeResult } from './workloads.ts';

export async function probe({ host, port, http, timeoutMs }: ProbeRequest): Promise<ProbeResult> {
  if (http === undefined)
    return { failure: describeFailure(await probePort({ host, port }, { connectMs: timeoutMs })) };
  const signal = AbortSignal.timeout(timeoutMs);
  const headers = { host: http.host, ...(http.isForwarded === true && { 'x-forwarded-for': '127.0.0.1' }) };
  // Only the status is read, so it accepts what the proxy does: any certificate, and the bare LFs of a CGI script.
  const lenient = { rejectUnauthorized: false, insecureHTTPParser: true };
  const options = { host, port, signal, path: http.path, headers, agent: false, ...lenient };
  const send = http.isTls === true ? getSecure : get;
  try {
    const status = await new Promise<number>((resolve, reject) => {
      send(options, (response) => resolve(response.resume().statusCode ?? 0)).on('error', reject);
    });
    return { failure: null, status };
  } catch (error) {
    return { failure: signal.aborted ? 'timeout' : messageOf(error) };
  }
}
