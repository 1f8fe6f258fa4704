// The njs (nginx JavaScript) module that routes TCP and UDP sessions, because nginx's stream servers have no Lua here.
// For each new session it checks the source ranges and picks an endpoint. It reads both from table files that the
// controller rewrites without a reload; nginx-gen's `stream-tables.ts` describes their format.
//
// njs creates a VM for each session and frees nothing until the session ends. So the script reads single fixed-width
// rows, never a whole table.
//
// The tables, here for TCP port 5432, are:
//
// - `tcp-5432`: sorted rows of `HOSTNAME-HASH LAST-DRAW BACKEND ORIGIN`. BACKEND names a table of endpoints, and ORIGIN
//   names a file that identifies the route and its Service. To pick a backend by weight, the script draws a number
//   below 10⁹, and takes the hostname's first row whose LAST-DRAW is at least that number. With weights 1 and 3, the
//   two rows have the LAST-DRAW 249999999 and 999999999.
// - `tcp-5432.ranges`: sorted source ranges, each as its last and first address in hexadecimal. Allowing 10.0.0.0/8
//   gives `allow4-0affffff allow4-0a000000`. The other prefixes are `allow6`, `deny4` and `deny6`.
//
// `withTable` opens a table, and passes on its number of rows (`count`) and a function that reads one (`row`).
// `note` logs a session in a file of its nginx worker, so that it can be ended if a later change revokes its access.
//
// nginx.conf calls the exports:
//
// - `access` denies a client that is outside the port's source ranges.
// - `target` returns the endpoint to proxy to. With SSL passthrough, a connection passes through several stream servers
//   ("hops"). A later hop is given its backend in `$stream_backend`, and so skips the port's table.
// - `innerServer` is the first hop of a port with both TLS modes. It records the session, and returns the upstream of
//   the server for its mode. That server is given the port in `$stream_outer_port`.
// - `firstCertificate` and `secondCertificate` return the names of the key pair files for the client's server name.
//   `clientCertificate` returns the one for backends.
// - `notePassthrough` records the session at the first hop. It returns an empty string, and is evaluated only for that
//   side effect.
// - `readQuery` is a small DNS server that enables failover. After a failed connect, nginx tries another address only
//   if the target is a DNS name with several addresses. So a target may be a name that spells several endpoint
//   addresses in hexadecimal, and `readQuery` answers with those. The numbers in it come from the DNS message format:
//   the header has 12 bytes, 28 is the type AAAA, `0x81, 0x80` are the flags of a successful response, `192, 12` points
//   to the question's name, and `14, 16` is a TTL of 3600 seconds.

/** The module's source code, for njs 0.7.7 and later. */
export const streamScript = `const crypto = require('crypto');
const fs = require('fs');

const hash = (text) => crypto.createHash('sha256').update(text).digest('hex').slice(0, 32);

function withTable(path, use) {
  const file = fs.openSync(path, 'r');
  try {
    const buffer = Buffer.alloc(256);
    const read = (length, position) => buffer.toString('utf8', 0, fs.readSync(file, buffer, 0, length, position));
    const width = read(buffer.length, 0).indexOf('\\n') + 1;
    return use(width && fs.fstatSync(file).size / width, (at) => read(width - 1, at * width).trimEnd());
  } finally {
    fs.closeSync(file);
  }
}

// The fields of the first row that does not sort before this text.
function firstFrom(wanted, count, row) {
  let low = 0;
  for (let high = count; low < high; ) {
    const middle = (low + high) >> 1;
    if (row(middle) < wanted) low = middle + 1;
    else high = middle;
  }
  return low < count ? row(low).split(' ') : [];
}

const portOf = (variables) => variables.protocol.toLowerCase() + '-' + (variables.stream_outer_port || variables.server_port);
const serverNameOf = (variables) => (variables.ssl_protocol ? variables.ssl_server_name : variables.ssl_preread_server_name);

// Like nginx, it takes an IPv4-mapped address for the IPv4 one.
function admits(address, count, row) {
  const hex = address.replace(/^0{20}ffff/, '');
  const covers = (verdict) => {
    const key = verdict + (hex.length === 8 ? '4-' : '6-') + hex;
    const fields = firstFrom(key, count, row);
    return fields.length === 2 && fields[1] <= key;
  };
  return covers('allow') && !covers('deny');
}

function access(session) {
  const port = portOf(session.variables);
  let isAdmitted = false;
  try {
    const address = session.rawVariables.binary_remote_addr.toString('hex');
    const path = session.variables.stream_tables + '/' + port + '.ranges';
    isAdmitted = withTable(path, (count, row) => admits(address, count, row));
    if (!isAdmitted) session.error('access forbidden by rule');
  } catch (error) {
    session.error('failed to read the source ranges of ' + port + ': ' + error.message);
  }
  // allow() would skip the rules of a snippet.
  if (isAdmitted) session.decline();
  else session.deny();
}

// The name, the wildcards above it, and "*".
function hostnamesOf(serverName) {
  const name = (serverName || '').toLowerCase().replace(/\\.$/, '');
  const labels = name === '' || name.length > 253 ? [] : name.split('.');
  return labels.map((_, at) => (at === 0 ? name : '*.' + labels.slice(at).join('.'))).concat('*');
}

// Looks up the most specific hostname in one of the port's tables. Returns its first row that is not before "from".
function rowOf(variables, suffix, from) {
  const hostnames = hostnamesOf(serverNameOf(variables));
  return withTable(variables.stream_tables + '/' + portOf(variables) + suffix, (count, row) => {
    for (let at = 0; at < hostnames.length; at++) {
      const key = hash(hostnames[at]);
      const fields = firstFrom(key + ' ' + from, count, row);
      if (fields[0] === key) return fields;
    }
    return [];
  });
}

const printDraw = (number) => String(number).padStart(9, '0');
const randomDraw = () => printDraw(Math.floor(Math.random() * 1e9));
// Both hops must draw the same backend, because the first records the Service that the second connects to.
const clientDraw = (variables) =>
  printDraw(parseInt(hash(variables.remote_addr + ' ' + variables.remote_port).slice(0, 12), 16) % 1e9);

const originOf = (variables, fields) => (fields[3] ? fs.readFileSync(variables.stream_tables + '/' + fields[3], 'utf8') : '');

// On a port with both TLS modes: the row that the first hop has recorded, read when the ClientHello arrives.
let recordedRow;

// The routes may have changed during the handshake. A session must reach only the route and Service that it is recorded
// with, or their revocation would not end it.
function withRecordedOrigin(variables, drawn) {
  if (!recordedRow || drawn[3] === recordedRow[3]) return drawn;
  for (let draw = 0; draw < 1e9; ) {
    const fields = rowOf(variables, '.tls', printDraw(draw));
    if (fields.length === 0 || fields[3] === recordedRow[3]) return fields;
    draw = Number(fields[1]) + 1;
  }
  return [];
}

function certificate(session, suffix, column) {
  const variables = session.variables;
  try {
    if (variables.stream_outer_port && !variables.stream_backend && !recordedRow)
      recordedRow = rowOf(variables, '.tls', clientDraw(variables));
    return rowOf(variables, suffix, '')[column];
  } catch (error) {
    session.error('failed to read the certificates of ' + portOf(variables) + ': ' + error.message);
    return '';
  }
}

const firstCertificate = (session) => certificate(session, '.certificates', 1);
const secondCertificate = (session) => certificate(session, '.certificates', 2);
const clientCertificate = (session) => certificate(session, '.client', 1);

// Appends the session to the worker's file, for lua/kubewire/streams.lua. read/model/session.ts of nginx-gen has the fields.
function note(session, endpoint, readOrigin) {
  const variables = session.variables;
  if (!variables.stream_sessions) return;
  try {
    const name = (serverNameOf(variables) || '').replace(/[^A-Za-z0-9.-]/g, '_');
    const facts = [variables.protocol, variables.remote_addr, name, readOrigin()];
    const file = fs.openSync(variables.stream_sessions + '/' + variables.pid, 'a');
    // UDP clients share a socket. The one that nginx opens next for the backend gets the lowest free descriptor: this one.
    const socket =
      variables.protocol === 'UDP'
        ? [endpoint.replace(/^\\[?([^\\]]*)\\]?:/, '$1 '), 'fd' + file, variables.server_port]
        : [variables.realip_remote_addr, variables.realip_remote_port, variables.server_addr, variables.server_port];
    try {
      fs.writeSync(file, socket.join(' ') + '\\t' + facts.join('\\t') + '\\n');
    } finally {
      fs.closeSync(file);
    }
  } catch (error) {
    session.error('failed to note a session, so it cannot be ended alone: ' + error.message);
  }
}

// For the first hop of SSL passthrough, which adds this to its target.
function notePassthrough(session) {
  note(session, '', () => session.variables.stream_origin);
  return '';
}

function innerServer(session) {
  const variables = session.variables;
  try {
    const draw = clientDraw(variables);
    const raw = rowOf(variables, '', draw);
    const fields = raw[2] ? raw : rowOf(variables, '.tls', draw);
    if (fields[2]) {
      note(session, '', () => originOf(variables, fields));
      return (raw[2] ? 'raw-' : 'tls-') + variables.server_port;
    }
  } catch (error) {
    session.error('failed to read the endpoints of ' + portOf(variables) + ': ' + error.message);
  }
  return 'no-endpoints';
}

function target(session) {
  const variables = session.variables;
  const directory = variables.stream_tables + '/';
  const port = portOf(variables);
  try {
    // The first hop has noted the session of a later one.
    const isHop = Boolean(variables.stream_backend || variables.stream_outer_port);
    const draw = variables.stream_outer_port ? clientDraw(variables) : randomDraw();
    const drawn = variables.stream_backend ? [] : rowOf(variables, variables.ssl_protocol ? '.tls' : '', draw);
    const fields = withRecordedOrigin(variables, drawn);
    const backend = variables.stream_backend || fields[2];
    const pick = (count, row) => count && row(Math.floor(Math.random() * count));
    const endpoint = backend && withTable(directory + backend, pick);
    if (endpoint && !isHop) note(session, endpoint, () => originOf(variables, fields));
    if (endpoint) return endpoint;
  } catch (error) {
    session.error('failed to read the endpoints of ' + port + ': ' + error.message);
  }
  return 'no-endpoints';
}

// Answers a DNS query for HEX.HEX.addresses.invalid with the addresses in the name (RFC 1035, section 4.1).
function readQuery(session) {
  session.on('upstream', (data) => {
    if (data.length === 0) return;
    const labels = [];
    let at = 12;
    for (; data[at] > 0; at += data[at] + 1) labels.push(data.toString('utf8', at + 1, at + 1 + data[at]));
    const type = data[at + 2];
    const bytes = type === 28 ? 16 : 4;
    const addresses = labels.filter((label) => label.length === 2 * bytes && /^[0-9a-f]+$/.test(label));
    const hex = (numbers) => Buffer.from(numbers).toString('hex');
    const header = hex([data[0], data[1], 0x81, 0x80, 0, 1, 0, addresses.length, 0, 0, 0, 0]);
    const record = hex([192, 12, 0, type, 0, 1, 0, 0, 14, 16, 0, bytes]);
    const question = data.toString('hex').slice(2 * 12, 2 * (at + 5));
    const records = addresses.map((address) => record + address).join('');
    session.rawVariables.stream_dns_response = Buffer.from(header + question + records, 'hex');
    session.done();
  });
}

export default { access, target, innerServer, firstCertificate, secondCertificate, clientCertificate, notePassthrough, readQuery };
`
