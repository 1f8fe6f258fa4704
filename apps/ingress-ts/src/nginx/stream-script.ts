// The njs module of the nginx for streams, which has no Lua. nginx-gen's `stream-tables.ts` describes its files.
// njs gives each session a new VM and frees nothing before the session ends, so the script reads single rows.

/** The source, for njs 0.7.7 and later. */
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

// The name, the wildcards above it, and "*".
function hostnamesOf(serverName) {
  const name = (serverName || '').toLowerCase().replace(/\\.$/, '');
  const labels = name === '' || name.length > 253 ? [] : name.split('.');
  return labels.map((_, at) => (at === 0 ? name : '*.' + labels.slice(at).join('.'))).concat('*');
}

function backendOf(hostnames, count, row) {
  const draw = String(Math.floor(Math.random() * 1e9)).padStart(9, '0');
  for (let at = 0; at < hostnames.length; at++) {
    const key = hash(hostnames[at]);
    const wanted = key + ' ' + draw;
    let low = 0;
    for (let high = count; low < high; ) {
      const middle = (low + high) >> 1;
      if (row(middle) < wanted) low = middle + 1;
      else high = middle;
    }
    const fields = low < count ? row(low).split(' ') : [];
    if (fields[0] === key) return fields[2];
  }
}

function target(session) {
  const variables = session.variables;
  const directory = variables.stream_tables + '/';
  const hostnames = hostnamesOf(variables.ssl_preread_server_name);
  const port = variables.protocol.toLowerCase() + '-' + variables.server_port;
  try {
    const backend = withTable(directory + port, (count, row) => backendOf(hostnames, count, row));
    if (backend) return withTable(directory + backend, (count, row) => row(Math.floor(Math.random() * count)));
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

export default { target, readQuery };
`
