"""Debian's baresip as a phone, and Asterisk and Kamailio as phone systems."""

import array
import json
import os
import socket
import statistics
import subprocess
import wave

from testbed.building import HOUSE
from testbed.processes import shell
from staff import spawn

SECRET = "sip secret ä"


def loudness(data, rate):
    """One value for each 20 ms."""
    samples, step = array.array("h", data[44 : len(data) // 2 * 2]), rate // 50
    return [sum(map(abs, samples[start : start + step])) / step + start % 7 for start in range(0, len(samples) - step, step)]


class Phone:
    """It records what it hears. By default, it picks up by itself."""

    def __init__(self, folder, port, codec="PCMA", number="4711", answer_mode="auto", settings=""):
        self.number = number
        self.folder, self.port = folder / f"phone{port}", port
        self.folder.mkdir()
        with wave.open(str(self.folder / "microphone.wav"), "w") as quiet:
            quiet.setparams((1, 2, 8000, 0, "NONE", ""))
            quiet.writeframes(bytes(16000 * 120))
        (self.folder / "config").write_text(
            f"sip_listen {HOUSE}:{port}\nnet_interface {HOUSE}\nctrl_tcp_listen 127.0.0.1:{port + 5}\n"
            "audio_source aufile,microphone.wav\naudio_player aubridge,x\nmodule_path /usr/lib/baresip/modules\n"
            + "".join(f"module {name}.so\n" for name in ("g711", "aufile", "aubridge", "sndfile"))
            + "".join(f"module_app {name}.so\n" for name in ("account", "menu", "ctrl_tcp"))
            + settings
        )
        (self.folder / "accounts").write_text(f"<sip:{number}@{HOUSE}>;regint=0;answermode={answer_mode};audio_codecs={codec}\n")
        spawn(folder, self.folder.name, ["baresip", "-f", self.folder], cwd=self.folder)

    def command(self, command, params=""):
        text = json.dumps({"command": command, "params": params})
        with socket.create_connection(("127.0.0.1", self.port + 5), 10) as control:
            control.sendall(f"{len(text)}:{text},".encode())
            return control.recv(4000).decode()

    def is_idle(self):
        return "Active calls (0)" in self.command("listcalls")

    def has_heard(self, text):
        """Compares the rhythm of the last call with that of the spoken text."""
        spoken = loudness(subprocess.check_output(["espeak-ng", "-v", "en", "-s", "150", "--stdout", text], stderr=subprocess.DEVNULL), 22050)[:-20]
        heard = loudness(b"".join(file.read_bytes() for file in sorted(self.folder.glob("*dec.wav"))[-1:]), 8000)
        return any(statistics.correlation(spoken, heard[start : start + len(spoken)]) > 0.85 for start in range(len(heard) - len(spoken)))


def start_asterisk(folder, *phones):
    """On port 5060, by UDP and TCP. Alphorn is the extension 4999, which has room for one device. 2222 leads there, too."""
    root = folder / "asterisk"
    shell(f"cp -a {os.environ['ASTERISK']} {root}; mkdir -p {root}/var/run/asterisk")
    # It looks up its own name for each call, and would wait for a name server.
    (root / "etc/hosts").write_text(f"{HOUSE} {os.uname().nodename}\n")
    (root / "etc/resolv.conf").write_text(f"nameserver {HOUSE}\n")
    settings = {
        "pjsip": "".join(f"[{kind}]\ntype=transport\nprotocol={kind}\nbind={HOUSE}:5060\n" for kind in ("udp", "tcp"))
        + f"[4999]\ntype=auth\nusername=4999\npassword={SECRET}\n[4999]\ntype=aor\nmax_contacts=1\n"
        + "[4999]\ntype=endpoint\nauth=4999\naors=4999\nallow=alaw,ulaw\n"
        + "".join(f"[{one.number}]\ntype=aor\ncontact=sip:{one.number}@{HOUSE}:{one.port}\n" for one in phones)
        + "".join(f"[{one.number}]\ntype=endpoint\naors={one.number}\nallow=alaw,ulaw\n" for one in phones),
        "extensions": "[default]\nexten => _4XXX,1,Dial(PJSIP/${EXTEN})\nexten => 2222,1,Dial(PJSIP/2222@4999)\n",
        "manager": "[general]\nenabled=no\n",
    }
    modules = """res_sorcery_config res_sorcery_memory res_sorcery_astdb res_timing_timerfd res_pjproject res_pjsip res_pjsip_session
        res_pjsip_sdp_rtp res_pjsip_pubsub res_pjsip_endpoint_identifier_user res_pjsip_authenticator_digest res_pjsip_registrar
        res_pjsip_caller_id res_rtp_asterisk chan_pjsip codec_alaw codec_ulaw pbx_config app_dial bridge_simple bridge_native_rtp"""
    settings["modules"] = "[modules]\n" + "".join(f"load => {name}.so\n" for name in modules.split())
    for name, text in settings.items():
        (root / f"etc/asterisk/{name}.conf").write_text(text)
    spawn(folder, "asterisk", ["chroot", root, "/usr/sbin/asterisk", "-f", "-n"])


def start_kamailio(folder, phone):
    """A proxy on port 5081, with TLS and digest authentication. Returns the certificate of its authority."""
    new = "openssl req -x509 -newkey rsa:2048 -nodes -days 2"
    shell(f"""cd {folder}; exec 2>/dev/null; {new} -subj /CN=Authority -keyout ca.key -out ca.pem
        {new} -subj /CN=pbx -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:{HOUSE} -addext basicConstraints=CA:false -keyout pbx.key -out pbx.pem""")
    modules = "".join(f'loadmodule "{name}.so"\n' for name in ("tls", "tm", "sl", "rr", "pv", "textops", "siputils", "auth"))
    (folder / "kamailio.cfg").write_text(f"""children=1\nenable_tls=yes\nauto_aliases=no\nlisten=udp:{HOUSE}:5080\nlisten=tls:{HOUSE}:5081\n{modules}
        modparam("tls", "certificate", "{folder}/pbx.pem")
        modparam("tls", "private_key", "{folder}/pbx.key")
        modparam("tls", "tls_method", "TLSv1.2+")
        request_route {{
            if (has_totag() || is_method("CANCEL")) {{ if (loose_route() || t_check_trans()) t_relay(); exit; }}
            if (!pv_proxy_authenticate("clinic", "{SECRET}", "0")) {{ proxy_challenge("clinic", "1"); exit; }}
            if (is_method("OPTIONS")) {{ sl_send_reply("200", "OK"); exit; }}
            record_route();
            $ru = "sip:" + $rU + "@{HOUSE}:{phone.port}";
            t_relay();
        }}\n""")
    spawn(folder, "kamailio", ["kamailio", "-DD", "-E", "-Y", folder, "-f", folder / "kamailio.cfg"])
    return (folder / "ca.pem").read_text()
