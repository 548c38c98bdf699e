/** Finds where a service relies on Docker's daemon or on the addresses of Docker's networks. */
import { child, entriesOf, type Field, itemsOf, textOf } from '#agent/lib/compose/field.ts';
import { isInDeclaredSubnet } from './addresses.ts';
import type { Draft } from './draft.ts';

/** Matches the address range of Docker's networks, the address of one such network, or its gateway. */
const DOCKER_ADDRESS = /\b172\.(?:1[6-9]|2\d|3[01])\.0\.[01]\b/;
const OWN_RANGE = /\b10\.(?:0\.0\.0\/8|89\.0\.0\/16)/;
/** The gateway of Docker's default network, which files use as the address of the host. */
export const DOCKER_GATEWAY = '172.17.0.1';

/** The labels from which Traefik and caddy-docker-proxy learn a route. */
const ROUTE_LABEL = /^(?:traefik\.(?:enable$|http\.|tcp\.|udp\.)|caddy(?:_\d+)?$)/;
/** The labels that make another container run a job in this one, or stop it for a backup. */
const JOB_LABEL = /^(?:(?:ofelia|chadburn)\.job-|docker-volume-backup\.)/;
const LOCAL_LOG_DRIVERS = ['', 'json-file', 'local', 'journald', 'none'];

export function checkDockerReliance(draft: Draft, name: string, service: Field): void {
  checkJobLabels(draft, service);
  checkLabels(draft, name, service);
  checkAddresses(draft, service);
  const driver = child(service, 'logging', 'driver');
  if (driver !== undefined && !LOCAL_LOG_DRIVERS.includes(textOf(driver)))
    draft.findings.warn(
      'logDriver',
      driver.at,
      `the log driver ${textOf(driver)} is not supported; remove it, and forward the node's journal instead`,
    );
}

/**
 * Refuses such a label if a container of the project has Docker's socket, and so could read it. Otherwise it may be left
 * over, and causes a warning.
 */
function checkJobLabels({ findings, project }: Draft, service: Field): void {
  const job = entriesOf(child(service, 'labels')).find(([label]) => JOB_LABEL.test(label));
  if (job === undefined) return;
  const hasReader = entriesOf(child(project.model, 'services'))
    .flatMap(([, other]) => itemsOf(child(other, 'volumes')))
    .some((mount) => textOf(child(mount, 'source')).endsWith('/docker.sock'));
  findings.warn(
    hasReader ? 'labelsForDocker' : 'unreadJobLabel',
    job[1].at,
    `nothing would act on the label ${job[0]}, because roboNet runs no Docker daemon; remove it, and use a schedule or \`robonet backup\``,
  );
}

function checkLabels({ findings }: Draft, name: string, service: Field): void {
  const labels = entriesOf(child(service, 'labels'));
  const isRouteOff = textOf(child(service, 'labels', 'traefik.enable')) === 'false';
  const routeLabel = isRouteOff ? undefined : labels.find(([label]) => ROUTE_LABEL.test(label))?.[1];
  const route = routeLabel ?? child(service, 'environment', 'VIRTUAL_HOST');
  const hasOtherWayIn = itemsOf(child(service, 'ports')).length > 0 || child(service, 'network_mode')?.value === 'host';
  if (route === undefined) return;
  if (hasOtherWayIn)
    findings.warn(
      'lostRoute',
      route.at,
      `the route to ${name} is lost, because its proxy reads it from a Docker daemon. Its clients then reach ${name} only at its own ports, without the proxy's TLS and logins; move the route into the proxy's configuration file`,
    );
  else
    findings.warn(
      'labelsForDocker',
      route.at,
      "no client would reach this service, because its proxy reads this route from a Docker daemon; move the route into the proxy's configuration file, or list the port under `ports`",
    );
}

function checkAddresses(draft: Draft, service: Field): void {
  const values = [
    ...entriesOf(child(service, 'environment')).map(([, value]) => value),
    ...['command', 'entrypoint', 'dns'].flatMap((key) => itemsOf(child(service, key))),
    ...itemsOf(child(service, 'extra_hosts')).filter((host) => !textOf(host).endsWith(`=${DOCKER_GATEWAY}`)),
    ...itemsOf(child(service, 'healthcheck', 'test')),
  ];
  for (const value of values) {
    const text = textOf(value);
    const [address] = DOCKER_ADDRESS.exec(text) ?? [];
    if (address !== undefined && !OWN_RANGE.test(text) && !isInDeclaredSubnet(draft, address))
      draft.findings.warn(
        'dockerAddress',
        value.at,
        "if this address means Docker's network, use 10.89.0.0/16 for containers, or host-gateway under extra_hosts for the node",
      );
  }
}
