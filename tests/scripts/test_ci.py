""".ci/run tests the commit, whatever the cache and the working checkout hold. The project here is one small crate."""

from checkout import CheckoutTest

PROGRAM = """fn main() {
    let read = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/read")).unwrap();
    println!("result: {} {read}", include_str!("../../compiled"));
}"""


class Cache(CheckoutTest):
    def setUp(self):
        super().setUp()
        self.environment["PLENARY_CI_CACHE"] = str(self.folder / "cache")
        self.copy(".ci/run", "scripts/lib.sh")
        self.write("scripts/test", ". scripts/lib.sh; cargo run --offline && offer_to_ci")
        self.write("scripts/check", "")
        self.write("Cargo.toml", 'workspace = { members = ["small"], resolver = "3" }')
        self.write("small/Cargo.toml", 'package = { name = "small", edition = "2024" }')
        self.write("small/src/main.rs", PROGRAM)
        self.shell("cargo generate-lockfile --offline")
        self.edit("first")
        self.commit()

    def edit(self, text):
        self.write("compiled", text)
        self.write("small/read", text)

    def commit(self):
        self.shell("git add . && git -c user.name=Test -c user.email=test@example.org commit --no-gpg-sign -qm Change")
        self.shell("rm -rf ../clone && git clone --quiet . ../clone")

    def expect(self, text, *, compiles, before=""):
        output = self.shell(f"cd ../clone && {before} bash .ci/run")
        self.assertIn(f"result: {text} {text}", output)
        self.assertEqual("Compiling" in output, compiles, output)

    def test_the_first_run_creates_the_cache(self):
        self.expect("first", compiles=True)
        self.expect("first", compiles=False)
        self.edit("second")
        self.commit()
        self.expect("second", compiles=True)

    def test_what_the_checkout_has_built_is_not_built_again(self):
        for text in ("second", "third"):
            self.edit(text)
            self.shell("bash scripts/test")
            self.commit()
            self.expect(text, compiles=False)

    def test_a_copied_test_has_its_temporary_folder(self):
        self.write(
            "small/tests/writes.rs", '#[test] fn writes() { std::fs::read_dir(env!("CARGO_TARGET_TMPDIR")).unwrap(); }'
        )
        self.write("scripts/test", ". scripts/lib.sh; cargo run --offline && cargo test --offline && offer_to_ci")
        self.shell("bash scripts/test")
        self.commit()
        self.expect("first", compiles=False)

    def test_uncommitted_changes_of_the_checkout_are_neither_tested_nor_touched(self):
        self.edit("draft")
        self.write("small/build.rs", 'fn main() { assert!(std::env::var_os("CI").is_none()) }')
        self.shell("bash scripts/test")
        self.expect("first", compiles=True)
        self.assertEqual(self.shell("target/debug/small"), "result: draft draft\n")

    def test_a_change_that_cargo_has_missed_in_the_checkout_is_built(self):
        self.shell("sed -i.bak s/first/draft/ compiled && bash scripts/test && mv compiled.bak compiled")
        self.expect("first", compiles=True)

    def test_a_build_on_another_disk_is_not_written_to(self):
        self.edit("draft")
        self.shell("mkdir ../disk && ln -s $(realpath ../disk) target && bash scripts/test")
        self.expect("first", compiles=True)
        self.assertEqual(self.shell("target/debug/small"), "result: draft draft\n")

    def test_a_relative_cache_and_a_source_archive_work(self):
        self.expect("first", compiles=True, before="PLENARY_CI_CACHE=../other")
        self.expect("first", compiles=True, before="rm -rf .git &&")

    def test_the_cache_outlives_the_checkout(self):
        self.shell("bash scripts/test")
        self.expect("first", compiles=False)
        self.expect("first", compiles=True, before="rm -r '../a checkout' &&")

    def test_without_the_right_to_mount_no_path_of_the_checkout_is_used(self):
        self.shell("bash scripts/test")
        self.write("small/read", "draft")
        self.expect("first", compiles=True, before="setpriv --bounding-set -sys_admin --inh-caps -sys_admin")

    def test_a_failed_check_fails_the_run(self):
        self.write("scripts/check", "exit 3")
        self.commit()
        self.shell("bash ../clone/.ci/run", status=3)
        self.shell("bash scripts/test && bash ../clone/.ci/run", status=3)
        self.shell("PLENARY_CI_CACHE=/dev/null/cache bash ../clone/.ci/run", status=3)
