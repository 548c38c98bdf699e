/**
 * TCP ports that are always probed: common services of small machines, and ports popular with malware. Each has one fixed name, so that nodes are comparable
 * whatever their `/etc/services` says.
 */
const NAMES = `
21 ftp, 22 ssh, 23 telnet, 25 smtp, 53 dns, 79 finger, 80 http, 81 http, 88 kerberos, 110 pop3, 111 rpcbind, 113 ident, 119 nntp, 135 msrpc, 139 netbios, 143 imap, 179 bgp,
222 ssh, 389 ldap, 443 https, 445 smb, 465 smtps, 502 modbus, 512 rexec, 513 rlogin, 514 rsh, 515 lpd, 548 afp, 554 rtsp, 587 submission, 623 ipmi, 631 ipp, 636 ldaps, 853 dns-tls, 873 rsync, 902 vmware,
990 ftps, 993 imaps, 995 pop3s, 1080 socks, 1194 openvpn, 1337 -, 1433 mssql, 1521 oracle, 1524 ingreslock, 1723 pptp, 1880 node-red, 1883 mqtt, 2000 -, 2022 ssh, 2049 nfs, 2121 ftp, 2222 ssh,
2323 telnet, 2375 docker, 2376 docker-tls, 2379 etcd, 2380 etcd, 2601 zebra, 3000 http, 3128 proxy, 3260 iscsi, 3306 mysql, 3389 rdp, 3493 nut, 3632 distcc, 3689 daap, 4000 -, 4040 -, 4242 -, 4343 -,
4444 -, 4445 -, 4567 -, 4711 -, 4840 opc-ua, 5000 http, 5001 http, 5037 adb, 5038 asterisk, 5060 sip, 5222 xmpp, 5269 xmpp, 5432 postgresql, 5555 adb, 5601 kibana, 5671 amqps, 5672 amqp,
5900 vnc, 5901 vnc, 5938 teamviewer, 5984 couchdb, 5985 winrm, 6000 x11, 6001 x11, 6052 esphome, 6379 redis, 6443 kubernetes, 6666 irc, 6667 irc, 6697 ircs, 6789 -, 6881 bittorrent, 7000 -, 7070 -,
7411 robonet, 7412 robonet-border, 7547 cwmp, 7681 ttyd, 7777 -, 8000 http, 8006 proxmox, 8008 http, 8009 ajp, 8080 http, 8081 http, 8086 influxdb, 8088 http, 8089 http, 8096 jellyfin, 8123 home-assistant,
8200 minidlna, 8291 winbox, 8333 bitcoin, 8443 https, 8554 rtsp, 8686 -, 8728 routeros, 8834 nessus, 8883 mqtts, 8888 http, 9000 http, 9001 tor, 9050 tor, 9051 tor, 9090 prometheus, 9091 transmission,
9092 kafka, 9093 alertmanager, 9100 node-exporter, 9200 elasticsearch, 9300 elasticsearch, 9418 git, 9443 https, 9999 -, 10000 webmin, 10050 zabbix, 10250 kubelet, 10255 kubelet, 11211 memcached,
11434 ollama, 12345 -, 13337 -, 19999 netdata, 20000 -, 22222 ssh, 25565 minecraft, 27017 mongodb, 27374 -, 30000 -, 31337 -, 32400 plex, 32764 -, 37215 -, 44818 ethernet-ip, 48101 -,
49152 upnp, 50000 -, 52869 upnp, 54321 -, 55555 -, 60000 -, 62078 -, 65535 -`;

/** Each port's usual service; null if it has none. */
export const WELL_KNOWN_PORTS: ReadonlyMap<number, string | null> = new Map(
  NAMES.split(',').map((entry) => {
    const [port = '', name = '-'] = entry.trim().split(' ');
    return [Number(port), name === '-' ? null : name];
  }),
);
