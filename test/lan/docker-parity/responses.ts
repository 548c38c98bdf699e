/** Requests to a host's ports, and whether a slow one was interrupted or only met a busy machine. */

/** The port of a server that runs beside the containers. It is as slow as they are when the machine is busy. */
export const CONTROL_PORT = 8999;
const TIMEOUT_SECONDS = 25;
const SLOW_SECONDS = 5;
/** On a busy machine, a container may take this many times as long as the control server. */
const CONTROL_FACTOR = 10;

export interface Response {
  /** When its round of requests began. */
  readonly at: string;
  readonly port: number;
  /** 0 if there was no response. */
  readonly status: number;
  readonly connectSeconds: number;
  readonly seconds: number;
  /** How long the control server took in the same round. */
  readonly controlSeconds: number;
}

/** Returns a shell command that requests the ports and the control server at the same time. */
export function probeOf(address: string, ports: readonly number[]): string {
  const format = `"$(date -u +%T.%3N) %{url} %{http_code} %{time_connect} %{time_total}\\n"`;
  const options = `-sZ --parallel-immediate -m ${TIMEOUT_SECONDS} -o /dev/null -w ${format}`;
  return `curl ${options} 'http://${address}:{${[...ports, CONTROL_PORT].join()}}/' 2>/dev/null || :`;
}

/** Parses the output of one or more such commands. */
export function responsesOf(output: string): readonly Response[] {
  const lines = output.matchAll(/^(\S+) http:\S+:(\d+)\/ (\d+) (\S+) (\S+)$/gm);
  const all = Array.from(lines, ([, at = '', port, status, connectSeconds, seconds]) => ({
    at,
    port: Number(port),
    status: Number(status),
    connectSeconds: Number(connectSeconds),
    seconds: Number(seconds),
  }));
  const control = new Map(all.filter(({ port }) => port === CONTROL_PORT).map(({ at, seconds }) => [at, seconds]));
  return all
    .filter(({ port }) => port !== CONTROL_PORT)
    .map((response) => ({ ...response, controlSeconds: control.get(response.at) ?? 0 }));
}

export const isRemarkable = ({ status, seconds }: Response): boolean => status !== 200 || seconds > SLOW_SECONDS;

/** Whether the request failed, or was slower than the machine's load explains. */
export const isInterruption = ({ status, seconds, controlSeconds }: Response): boolean =>
  status !== 200 || seconds > SLOW_SECONDS + CONTROL_FACTOR * controlSeconds;
