"""The procedures of the manual. Each returns a description, or None if it does not apply to the deployment."""
from deployment import Machine, eventually
from old_build import STATE_FORMAT


def restart_all(d, rng):
    """operations.md, Restart a member"""
    for machine in rng.sample(d.running(), len(d.running())):
        machine.stop()
        machine.start()
        eventually(lambda m=machine: not m.status().get("primary_id") and f"{m} has not returned")


def start_all(machines, rng):
    for machine in rng.sample(machines, len(machines)):
        machine.start()


def remove(d, member_id):
    def is_gone():
        members = d.members()
        return members and all(m["id"] != member_id for m in members.values())
    d.run("member", "remove", str(member_id), "--yes", is_done=is_gone)


def change_voter(d, machine, *words, is_done):
    """The primary can be neither demoted nor removed, and any voter can become the primary at any time."""
    def attempt():
        if d.member(machine)["role"] == "primary":
            d.vxc("member", "transfer")
        done = d.vxc("member", *words)
        return done.returncode != 0 and not is_done() and f"vxc member {words}: {done.stderr}"
    eventually(attempt)


def grow(d, rng):
    """operations.md, change the number of voters"""
    if d.expect != 3 or d.running() != d.machines:
        return None
    sites = sorted(d.voting_sites)
    added = [Machine(d, sites[i % len(sites)], d.ports[-1 - i], is_extra=True) for i in range(2)]
    d.machines = d.machines + added
    d.expect = 5
    restart_all(d, rng)
    start_all(added, rng)
    return f"grow by {added}"


def shrink(d, rng):
    """The same, in the other direction."""
    extra = [m for m in d.machines if m.is_extra]
    if not extra or d.running() != d.machines or sum(not m.is_extra for m in d.voters()) < 2:
        return None
    d.expect = 3
    restart_all(d, rng)
    for machine in extra:
        change_voter(d, machine, "remove", str(d.member(machine)["id"]), "--yes",
                     is_done=lambda m=machine: m.address not in (d.members() or [m.address]))
        machine.wipe()
        d.machines = [m for m in d.machines if m is not machine]
    return f"shrink by {extra}"


def rebuild(d, rng, machines):
    """The empty nodes may start before or after the old members are removed."""
    ids = [d.member(machine)["id"] for machine in machines]
    starts_first = rng.random() < 0.5
    for machine in machines:
        machine.wipe()
    start_all(machines if starts_first else [], rng)
    for member_id in ids:
        remove(d, member_id)
    start_all([] if starts_first else machines, rng)


def replace(d, rng):
    """operations.md, replace a lost member"""
    machines = [m for m in d.running() if m not in d.voters() or len(d.voters()) >= 3]
    if not machines:
        return None
    machine = rng.choice(machines)
    rebuild(d, rng, [machine])
    return f"replace {machine}"


def standby_sites(d):
    return sorted({m.site for m in d.running()} - d.voting_sites)


def wipe(d, rng):
    """sites.md, rebuild a standby site"""
    if not standby_sites(d):
        return None
    site = rng.choice(standby_sites(d))
    rebuild(d, rng, [m for m in d.running() if m.site == site])
    return f"wipe {site}"


def demote(d, rng):
    """operations.md, Demote a member. Discovery must leave it a standby, also under the next primary."""
    if len(d.voters()) < 3:
        return None
    machine = rng.choice(d.voters())
    member_id = str(d.member(machine)["id"])
    change_voter(d, machine, "demote", member_id, is_done=lambda: False)
    restart_all(d, rng)
    assert d.member(machine)["role"] == "standby", f"discovery has promoted {machine} again"
    d.run("member", "promote", member_id, is_done=lambda: d.member(machine)["role"] != "standby")
    d.voting_sites = {m.site for m in d.voters()}
    return f"demote and promote {machine}"


def switch_to(d, site):
    d.run("site", "switchover", site, "--yes")
    d.voting_sites = {site}


def switch_over(d, rng):
    """sites.md, Switchover"""
    if not standby_sites(d):
        return None
    site = rng.choice(standby_sites(d))
    switch_to(d, site)
    return f"switch over to {site}"


def fail_over(d, rng):
    """sites.md, Failover. It promises the writes that have reached a surviving member: here, all."""
    sites = [site for site in sorted({m.site for m in d.running()})
             if 2 * sum(m.site == site for m in d.voters()) < len(d.voters())]
    if not sites:
        return None
    site = rng.choice(sites)
    target = next(m for m in d.running() if m.site == site)
    epoch = target.status()["epoch"]
    with d.writing:
        d.settle()
        for machine in d.voters():
            if machine.site != site:
                machine.wipe()

    def is_active():
        status = target.status()
        return status.get("epoch", 0) > epoch and status["primary_id"] != 0
    d.run("site", "failover", site, "--yes", is_done=is_active)
    d.voting_sites = d.voting_sites if site in d.voting_sites else {site}
    return f"fail over to {site}"


def fail_back(d, rng):
    """sites.md, Failback"""
    lost = [m for m in d.machines if m not in d.running()]
    if not lost:
        return None
    start_all(lost, rng)
    d.settle()
    site = rng.choice(lost).site
    if site not in d.voting_sites:
        switch_to(d, site)
    return f"fail back to {site}"


def restore(d, rng):
    """backup.md, Restore. It promises the writes from before the snapshot."""
    snapshot, config = d.work / "backup.snap", d.work / "vxcd.conf"
    machines, first = d.running(), rng.choice(d.voters())
    with d.writing:
        snapshot.unlink(missing_ok=True)
        d.run("snapshot", "save", snapshot)
        for machine in machines:
            machine.wipe()
    config.write_text(f"data = {first.data}\nport = {first.port}\nsite = {first.site}\nexpect = {d.expect}\n"
                      f"discover = {','.join(m.address for m in d.machines)}\nsecret-file = {d.secret}\n")
    done = d.vxc("snapshot", "restore", snapshot, "--config", config, user=None)
    assert done.returncode == 0, done.stderr
    start_all(machines, rng)
    return f"restore on {first}"


def has_format(d, state_format):
    formats = {m: m.status().get("state_format") for m in d.running()}
    return set(formats.values()) != {state_format} and f"the state formats are {formats}, not {state_format}"


def upgrade(d, rng):
    """upgrade.md: hold the format, try the release, perhaps roll it back, and then finish."""
    previous, options = d.server, d.options
    if previous == d.programs:
        restart_all(d, rng)
        return "restart all members"
    held = d.running()[0].status()["state_format"]
    rolls_back = rng.random() < 0.5
    stages = [(d.programs, ["--state-format", str(held)])]
    for server, hold in stages + [(previous, []), *stages] * rolls_back:
        d.server, d.options = server, options + hold
        restart_all(d, rng)
        d.verify()
        eventually(lambda: has_format(d, held))
    d.options = options
    restart_all(d, rng)
    eventually(lambda: has_format(d, STATE_FORMAT))
    return "upgrade after a rollback" if rolls_back else "upgrade"


PROCEDURES = [grow, shrink, replace, wipe, demote, switch_over, fail_over, fail_back, restore, upgrade]
