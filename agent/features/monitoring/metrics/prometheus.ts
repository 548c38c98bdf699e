/** The Prometheus text format. Series are labelled by node id, which survives a rename; names are in `robonet_member_info`. */
import { Counter, Gauge, Registry } from '@prometheus-io/client';
import type { Sample } from '#agent/platform/feature.ts';
import { buildIdentity } from '#core/node/build-identity.ts';
import { SECOND } from '#core/time/time.ts';
import type { StatusView } from '#mesh/node/state/views.ts';
import type { Snapshot } from './collector.ts';

type Value = number | boolean | null | undefined;

/** Returns a Prometheus sample named `robonet_NAME`, or no sample if the value is unknown. */
function sample(name: string, help: string, value: Value, labels: Record<string, string> = {}): readonly Sample[] {
  if (value === null || value === undefined) return [];
  return [
    {
      name: `robonet_${name}`,
      help,
      type: name.endsWith('_total') ? 'counter' : 'gauge',
      value: Number(value),
      labels,
    },
  ];
}

function machineSamples({
  sensors,
  cpuSeconds,
  load,
  filesystems,
  disks,
  interfaces,
  watts,
  failedUnits,
}: Snapshot): readonly Sample[] {
  return [
    sample('cpu_seconds_total', 'Time that all cores spent busy or idle.', cpuSeconds?.busy, { mode: 'busy' }),
    sample('cpu_seconds_total', 'Time that all cores spent busy or idle.', cpuSeconds?.idle, { mode: 'idle' }),
    sample('load1', 'Load average over one minute.', load),
    sample('memory_size_bytes', 'Installed memory.', sensors.memory?.bytes),
    sample('memory_available_bytes', 'Memory available to programs.', sensors.memory?.availableBytes),
    sample('temperature_celsius', 'Temperature of the processor.', sensors.temperatureCelsius),
    sample('under_voltage', 'Whether the supply voltage is too low.', sensors.underVoltage),
    sample('throttled', 'Whether the processor is throttled.', sensors.throttled),
    sample('power_watts', 'Power draw.', watts),
    sample('uptime_seconds', 'Time since boot.', sensors.uptimeSeconds),
    sample('failed_units', 'Failed systemd services.', failedUnits.length),
    ...filesystems.flatMap(({ mount: mountpoint, usedBytes, freeBytes, inodes, freeInodes }) => [
      sample('filesystem_used_bytes', 'Used space.', usedBytes, { mountpoint }),
      sample('filesystem_available_bytes', 'Space available to users.', freeBytes, { mountpoint }),
      sample('filesystem_files', 'Inodes; 0 if their number is not fixed.', inodes, { mountpoint }),
      sample('filesystem_files_free', 'Free inodes.', freeInodes, { mountpoint }),
    ]),
    ...disks.flatMap(({ device, input, output }) => [
      sample('disk_read_bytes_total', 'Bytes read from the disk.', input, { device }),
      sample('disk_written_bytes_total', 'Bytes written to the disk.', output, { device }),
    ]),
    ...interfaces.flatMap(({ device, input, output }) => [
      sample('network_receive_bytes_total', 'Bytes received on the interface.', input, { device }),
      sample('network_transmit_bytes_total', 'Bytes sent on the interface.', output, { device }),
    ]),
  ].flat();
}

function agentSamples({ agent }: Snapshot): readonly Sample[] {
  return [
    sample('build_info', 'The version of the agent.', 1, { version: buildIdentity.version, arch: process.arch }),
    sample('agent_cpu_seconds_total', 'CPU time of the agent.', agent.cpuSeconds),
    sample('agent_resident_memory_bytes', 'Resident memory of the agent.', agent.memoryBytes),
    sample('agent_written_bytes_total', 'Bytes that the agent wrote to disk.', agent.writtenBytes),
    sample('agent_transmit_bytes_total', 'Bytes sent on mesh connections.', agent.sentBytes),
    sample('agent_receive_bytes_total', 'Bytes received on mesh connections.', agent.receivedBytes),
  ].flat();
}

function meshSamples({ mesh, nodes }: StatusView): readonly Sample[] {
  const votersUp = nodes.filter(({ voter, self, liveness }) => voter && (self || liveness === 'up')).length;
  return [
    sample('mesh_voters', 'Voters in the mesh.', mesh?.voters),
    sample('mesh_quorum_margin', 'Voters that can fail before the mesh is read-only.', mesh && votersUp - mesh.quorum),
    sample('mesh_term', 'The current election term.', mesh?.term),
    sample('mesh_commit_index', 'The last committed entry of the log.', mesh?.commitIndex),
    ...nodes.flatMap(({ aid: member, name, self, liveness, voter, leader, lastSeen, rttMs, trust }) => {
      const isUp = self || liveness === 'up';
      return [
        sample('member_info', 'The current name of a member.', 1, { member, name }),
        sample('member_up', 'Whether the member answers.', isUp, { member }),
        sample('member_voter', 'Whether the member votes.', voter, { member }),
        sample('member_leader', 'Whether the member leads.', leader, { member }),
        sample('member_last_seen_timestamp_seconds', 'When the member last answered.', lastSeen && lastSeen / SECOND, {
          member,
        }),
        // Left out for a dead member, so that Prometheus marks the series stale.
        sample(
          'member_round_trip_seconds',
          'Round-trip time to the member.',
          isUp && rttMs !== null ? rttMs / SECOND : null,
          { member },
        ),
        sample('member_trust_score', "This node's trust in the member.", trust?.score, { member }),
      ];
    }),
  ].flat();
}

export function exposition(snapshot: Snapshot, status: StatusView): Promise<string> {
  const registry = new Registry();
  const samples = [...machineSamples(snapshot), ...agentSamples(snapshot), ...meshSamples(status), ...snapshot.samples];
  for (const [name, family] of Map.groupBy(samples, (each) => each.name)) {
    const labelNames = [...new Set(family.flatMap(({ labels = {} }) => Object.keys(labels)))];
    const options = { name, help: family[0]?.help ?? name, labelNames, registers: [registry] };
    const metric = family[0]?.type === 'counter' ? new Counter(options) : new Gauge(options);
    for (const { labels = {}, value } of family) metric.labels(labels).inc(value);
  }
  return registry.metrics();
}
