# shellcheck shell=bash
#
# Takes pictures of pages for the manual. Source it after test/lib.sh, and call place_make before the first picture.
#
browser=$(command -v chromium || command -v chromium-browser) || die "there is no chromium: apt-get install chromium"
[ -n "$(fc-list :lang=zh)" ] || die "there is no Chinese font: apt-get install fonts-noto-cjk fonts-noto-color-emoji"

# shoot PAGE PICTURE WIDTH [HEIGHT]: without a height, the picture is as high as the page.
shoot()
{
	local options=(--headless --no-sandbox --disable-gpu --hide-scrollbars "--user-data-dir=${place:?}/work/browser")
	local height=${4:-}

	if [ -z "$height" ]; then
		echo '<script>document.title = "height " + document.documentElement.scrollHeight</script>' >>"$1"
		height=$("$browser" "${options[@]}" "--window-size=$3,200" --dump-dom "file://$1" 2>/dev/null |
			sed -n 's/.*<title>height \([0-9]*\)<.*/\1/p')
	fi
	"$browser" "${options[@]}" "--window-size=$3,$height" "--screenshot=$2" "file://$1" 2>/dev/null
	echo "$2: $height pixels high"
}
