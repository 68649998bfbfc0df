// Debian's Kamailio as a SIP provider with one account. It forwards each call to the contact that has registered last, and stays in the
// route of the dialog. Media doesn't pass through it.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { startProgram } from './phones.mjs';
import { folder } from './process.mjs';

export const ACCOUNT = { username: 'plenary', password: 'correct horse' };
export const portOf = (transport) => (transport === 'tls' ? 5061 : 5060);

const MODULES = ['tm', 'sl', 'rr', 'pv', 'maxfwd', 'usrloc', 'registrar', 'textops', 'siputils', 'xlog', 'auth', 'nathelper'];

const routes = (password) => `request_route {
  xlog("L_NOTICE", "received from $pr:$si:$sp\\n$mb\\n");
  if (!mf_process_maxfwd_header("10")) { sl_send_reply("483", "Too Many Hops"); exit; }
  if (is_method("CANCEL")) { if (t_check_trans()) t_relay(); exit; }
  if (has_totag()) {
    if (loose_route()) { handle_ruri_alias(); t_relay(); }
    else if (!is_method("ACK")) sl_send_reply("404", "Not here");
    else if (t_check_trans()) t_relay();
    exit;
  }
  if (is_method("REGISTER")) {
    if (!pv_auth_check("$fd", "${password}", "0", "1") || $au != "${ACCOUNT.username}") { auth_challenge("$fd", "1"); exit; }
    if (save("location", "0x04") == 3) xlog("L_NOTICE", "unregistered $si\\n");
    else xlog("L_NOTICE", "account registered by $si\\n");
    exit;
  }
  if (!is_method("INVITE")) { sl_send_reply("200", "OK"); exit; }
  # Phones are reached on their own connections, as behind NAT.
  set_contact_alias();
  record_route();
  $rU = "${ACCOUNT.username}";
  if (!lookup("location")) { sl_send_reply("480", "Not registered"); exit; }
  t_relay();
}
reply_route {
  xlog("L_NOTICE", "received from $pr:$si:$sp\\n$mb\\n");
}`;

/** Starts it on one address and transport. `certificate` and `key` are files. */
export async function startKamailio({ address, transport, certificate, key, password = ACCOUNT.password }) {
  const home = await folder(`kamailio-${transport}`);
  const tls = `enable_tls=yes
    loadmodule "tls.so"
    modparam("tls", "certificate", "${certificate}")
    modparam("tls", "private_key", "${key}")
    modparam("tls", "tls_method", "TLSv1.2+")`;
  await writeFile(join(home, 'config'), `#!KAMAILIO
    debug=1
    children=1
    tcp_children=1
    auto_aliases=no
    dns=no
    rev_dns=no
    tcp_source_ipv4=${address}
    tcp_connection_lifetime=3605
    listen=${transport}:${address}:${portOf(transport)}
    ${transport === 'tls' ? tls : ''}
    ${MODULES.map((name) => `loadmodule "${name}.so"`).join('\n')}
    modparam("xlog", "buf_size", 16384)
    event_route[core:worker-one-init] { xlog("L_NOTICE", "ready\\n"); }
    ${routes(password)}\n`);
  const program = startProgram('/usr/sbin/kamailio', ['-DD', '-E', '-f', join(home, 'config'), '-Y', home, '-w', home], home);
  await program.prints(/: ready/u);
  return {
    address,
    transport,
    host: `${address}:${portOf(transport)}`,
    log: () => program.log,
    /** The address from which the account was last registered. */
    registrant: () => [...program.log.matchAll(/account registered by (\S+)/gu)].at(-1)?.[1],
    stop: () => program.stop(),
  };
}
