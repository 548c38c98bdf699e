/**
 * An HTTP client that runs on a lab host: `client.ts INTERVAL_MS TIMEOUT_MS URL...`. At each interval it sends a GET to every URL, with a
 * new lookup and connection, whether or not earlier ones have ended. It prints one `Attempt` for each, and stops when its input ends.
 */
import { get } from 'node:http';

export interface Attempt {
  readonly url: string;
  /** When the request was sent, in milliseconds on the wall clock, which all lab hosts share. */
  readonly sentAt: number;
  readonly endedAt: number;
  readonly failure: string | null;
}

const [intervalMs, timeoutMs, ...urls] = process.argv.slice(2);

function attempt(url: string): Promise<string | null> {
  return new Promise((resolve) => {
    const fail = (error: Error): void => resolve(error.message);
    get(url, { agent: false, signal: AbortSignal.timeout(Number(timeoutMs)) }, (response) => {
      const failure = response.statusCode === 200 ? null : `status ${String(response.statusCode)}`;
      response.on('error', fail).on('end', () => resolve(failure));
      response.resume();
    }).on('error', fail);
  });
}

const timer = setInterval(() => {
  const sentAt = Date.now();
  for (const url of urls)
    void attempt(url).then((failure) =>
      process.stdout.write(`${JSON.stringify({ url, sentAt, endedAt: Date.now(), failure } satisfies Attempt)}\n`),
    );
}, Number(intervalMs));
process.stdin.on('end', () => clearInterval(timer)).resume();
