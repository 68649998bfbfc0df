"""The scripts on other systems."""

from checkout import CheckoutTest

FIND = '. scripts/lib.sh; . scripts/browsers.sh; find_browser FIREFOX fox fox-esr; echo "$FIREFOX"'


class Machines(CheckoutTest):
    def setUp(self):
        super().setUp()
        self.copy("scripts/lib.sh", "scripts/browsers.sh", "scripts/up", "scripts/test")
        self.environment["PATH"] = f"{self.checkout}/bin:{self.environment['PATH']}"

    def test_macos_is_refused_with_the_way_out(self):
        self.write("bin/uname", "echo Darwin")
        for script in ("scripts/up", "scripts/test"):
            self.assertRegex(self.shell(script, status=1), f"^{script}: error: .* not on Darwin: .*virtual machine")

    def test_a_snap_does_not_count_as_a_browser(self):
        self.write("bin/fox", 'exec /snap/bin/firefox "$@"')
        self.assertEqual(self.shell(FIND), "\n")
        self.write("bin/fox-esr", "")
        self.assertEqual(self.shell(FIND), f"{self.checkout}/bin/fox-esr\n")

    def test_a_chosen_browser_is_used_by_name_or_by_path(self):
        self.write("bin/fox", "")
        self.write("bin/mine", "")
        for value in ("mine", "bin/mine", f"{self.checkout}/bin/mine"):
            self.assertEqual(self.shell(f"FIREFOX='{value}'; {FIND}"), f"{self.checkout}/bin/mine\n")

    def test_chosen_browsers_need_no_package(self):
        self.assertEqual(
            self.shell(". scripts/lib.sh; . scripts/browsers.sh; CHROMIUM=a FIREFOX=b browser_packages"), ""
        )

    def test_without_micromamba_other_versions_of_ffmpeg_fail_with_the_way_out(self):
        output = self.shell(". scripts/lib.sh; have() { false; }; need_ffmpeg 7", status=1)
        self.assertRegex(output, "error: missing: micromamba, which installs ffmpeg 7 .*https://")

    def test_without_micromamba_the_model_servers_fail_with_the_way_out(self):
        output = self.shell(". scripts/lib.sh; have() { false; }; need_model_servers", status=1)
        self.assertRegex(output, "error: missing: micromamba, which installs whisper.cpp .*https://")

    def test_each_version_of_ffmpeg_is_installed_once_with_libx264(self):
        self.write("bin/micromamba", 'mkdir -p "$5/bin" && touch "$5/bin/ffmpeg" && echo "$8" >>installed')
        self.shell(". scripts/lib.sh; need_ffmpeg 7 8.1; need_ffmpeg 7")
        self.assertEqual(self.shell("cat installed"), "ffmpeg=7.*=gpl_*\nffmpeg=8.1.*=gpl_*\n")
        self.assertEqual(self.shell("ls .run/tools/ffmpeg-8.1/commands"), "ffmpeg\nffprobe\n")

    def test_a_mistyped_browser_is_refused_before_anything_is_built(self):
        output = self.shell("CHROMIUM=/missing scripts/test", status=1)
        self.assertRegex(output, "^scripts/test: error: CHROMIUM=/missing is not a program")
