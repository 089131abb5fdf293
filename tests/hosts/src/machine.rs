//! A virtual machine, and a shell in it.

use std::fs::File;
use std::io::{BufRead, BufReader, Write};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use parking_lot::Mutex;
use skep_harness::Switch;

use crate::lab::Lab;
use crate::system::System;
use crate::variant::Variant;

/// Longer than the limit that `system/test-shell` sets for a script.
const SILENCE: Duration = Duration::from_secs(960);
/// These save time under emulation, and change nothing that Skep uses. Most of all `norandmaps`: QEMU
/// translates a library again for each address at which it is loaded.
const QUICK_BOOT: &str = "quiet norandmaps lsm=apparmor hardened_usercopy=off mitigations=off init_on_alloc=0 cryptomgr.notests nowatchdog";
/// On a busy machine, systemd would give up on units that only take long.
const PATIENT: &str = "systemd.default_timeout_start_sec=900";

/// A host in QEMU. Its disk forgets all changes, and it ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Machine {
    pub(crate) name: String,
    pub(crate) address: Ipv4Addr,
    pub(crate) variant: Variant,
    shell: Mutex<Shell>,
}

/// QEMU, whose standard input and output lead to `system/test-shell`.
#[derive(Debug)]
struct Shell {
    qemu: Child,
    answers: Receiver<String>,
    console: PathBuf,
}

impl Machine {
    /// Turns the machine on; `await_boot` waits for it. Its console is written to a file in `logs`.
    pub(crate) fn start(lab: &Lab, kind: (System, Variant), supplies: &Path, logs: &Path) -> Result<Self> {
        let (system, variant) = kind;
        let image = system.image()?;
        let (tap, address) = lab.add_tap();
        let number = address.octets()[3];
        let name = format!("debian{}-{number}", system.release());
        let host = format!("host={name} address={address}/24 gateway={}", Switch::GATEWAY);
        let append =
            [QUICK_BOOT, PATIENT, system.kernel_arguments(), variant.kernel_arguments(), &host].join(" ");
        let console = logs.join(format!("{name}.console"));
        let mut qemu = Command::new("nsenter")
            .arg(format!("--net={}", lab.namespace().display()))
            // A test that is killed leaves no machine running.
            .args(["setpriv", "--pdeathsig", "KILL"])
            .args(system.emulator())
            .args([
                "-accel",
                "tcg",
                "-m",
                variant.memory(),
                "-nodefaults",
                "-display",
                "none",
                "-append",
                &append,
            ])
            .args(["-kernel", "kernel", "-initrd", "initrd"])
            .args(["-drive", "file=disk,format=raw,if=virtio,snapshot=on,cache=unsafe"])
            .args(["-drive", &format!("file={},format=raw,if=virtio,readonly=on", supplies.display())])
            .args(["-netdev", &format!("tap,id=net,ifname={tap},script=no,downscript=no")])
            .args(["-device", &format!("virtio-net-pci,netdev=net,romfile=,mac=52:54:00:00:00:{number:02x}")])
            .args(["-chardev", "stdio,id=test,signal=off", "-device", "virtio-serial-pci"])
            .args(["-device", "virtserialport,chardev=test,name=test"])
            .args(["-serial", &format!("file:{}", console.display())])
            .current_dir(image)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(File::create(logs.join(format!("{name}.qemu")))?)
            .spawn()
            .context("cannot start nsenter")?;
        let port = BufReader::new(qemu.stdout.take().context("QEMU has no output")?);
        let (sender, answers) = mpsc::channel();
        std::thread::spawn(move || {
            let mut answers = port.split(0).map_while(Result::ok);
            answers.try_for_each(|answer| sender.send(String::from_utf8_lossy(&answer).into_owned()))
        });
        Ok(Self { name, address, variant, shell: Mutex::new(Shell { qemu, answers, console }) })
    }

    /// Waits until systemd has started all units.
    pub(crate) fn await_boot(&self) -> Result<()> {
        self.exchange("").map(drop).with_context(|| format!("{} does not boot", self.name))
    }

    /// Shuts the system down in order, and waits until it is back.
    pub(crate) fn reboot(&self) -> Result<()> {
        // With a delay, so that the shell is still there to answer.
        self.run("systemd-run --on-active=1 --timer-property=AccuracySec=1ms systemctl reboot")?;
        self.await_boot()
    }

    /// Runs a script with `bash -euo pipefail`, as root. Returns its output and its error output together.
    pub(crate) fn run(&self, script: &str) -> Result<String> {
        self.exchange(&format!("{script}\0")).with_context(|| format!("on {}: {script}", self.name))
    }

    /// Runs a script whose output must be this.
    pub(crate) fn prints(&self, script: &str, expected: &str) -> Result<()> {
        let printed = self.run(script)?;
        ensure!(printed == expected, "on {}: {script}: printed {printed:?}, not {expected:?}", self.name);
        Ok(())
    }

    fn exchange(&self, request: &str) -> Result<String> {
        let mut shell = self.shell.lock();
        shell.qemu.stdin.as_mut().context("QEMU has no input")?.write_all(request.as_bytes())?;
        let answer = shell.answer()?;
        let (code, output) = answer.split_once(' ').context("the answer has no exit code")?;
        ensure!(code == "0", "exit code {code}:\n{output}");
        Ok(output.to_owned())
    }
}

impl Shell {
    fn answer(&mut self) -> Result<String> {
        let end = Instant::now() + SILENCE;
        let trouble = loop {
            match self.answers.recv_timeout(Duration::from_secs(3)) {
                Ok(answer) => return Ok(answer),
                Err(RecvTimeoutError::Disconnected) => break "QEMU has ended",
                Err(_) if self.has_panicked() => break "the kernel has panicked",
                Err(_) if Instant::now() > end => break "the machine hangs",
                Err(_) => {}
            }
        };
        // A late answer would be taken for that of the next script.
        drop(self.qemu.kill());
        bail!("{trouble}: see {}", self.console.display())
    }

    fn has_panicked(&self) -> bool {
        std::fs::read(&self.console).is_ok_and(|text| String::from_utf8_lossy(&text).contains("Kernel panic"))
    }
}

impl Drop for Shell {
    fn drop(&mut self) {
        drop(self.qemu.kill());
        drop(self.qemu.wait());
    }
}
