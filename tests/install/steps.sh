# shellcheck shell=bash
# What the parts of tests/install/run have in common.
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
expected="weft 0.6: equal" # what the program prints
# Whether it works is asked, not how fast. Clang takes half of GCC's time, which compiled what is installed.
export CXX="ccache g++" CXXFLAGS="-O0 -ffile-prefix-map=$scratch=." CMAKE_GENERATOR=Ninja
if command -v clang++-22 >/dev/null; then CXX="ccache clang++-22"; fi
no_modules=-DCMAKE_CXX_SCAN_FOR_MODULES=OFF # the scanner takes ccache for the compiler
CCACHE_DIR=$(ccache --get-config cache_dir) # debhelper gives the compiler another home
export CCACHE_DIR CCACHE_BASEDIR=$scratch

say() { printf '==> install-test: %s\n' "$*"; }
die() { printf 'install-test: %s\n' "$*" >&2; exit 1; }

# quietly <command...>: shows what it prints only if it fails.
quietly() { "$@" >"$scratch/log" 2>&1 || { tail -n 60 "$scratch/log"; die "failed: $*"; }; }

# block <heading> <language> [number]: that block below that heading of the page.
block() {
    awk -v heading="## $1" -v fence="\`\`\`$2" -v number="${3:-1}" '
        /^## / { here = $0 == heading }
        inside && $0 == "```" { exit }
        inside { print; found = 1 }
        here && $0 == fence { inside = !--number }
        END { exit !found }' docs/install.md || die "docs/install.md: no block '$2' below '$1'"
}

# runs <name> <output> <program...>: in an empty directory, which is its argument.
runs() {
    local name=$1 output=$2 got status=0
    shift 2
    rm -rf "$scratch/data"
    mkdir "$scratch/data"
    got=$(timeout 60 "$@" "$scratch/data") || status=$?
    [[ $status == 0 && $got == "$output" ]] || die "$name: exit status $status, printed '$got', expected '$output'"
    echo "    $name: ok, $SECONDS s"
}

# new_app <heading> <file> <language>: the program in a $folder of its own, with that file of the page.
new_app() {
    folder=$scratch/apps/$1
    mkdir -p "$folder"
    cp -r tests/install/app/. "$folder"
    block "$1" "$3" >"$folder/$2"
    if [[ $3 == cmake ]]; then on_path "$folder/$2"; fi
}

# on_path <CMakeLists.txt>: the program's folder is on the path of all that is compiled there, weft among it, and has a
# header of the name of one of weft's.
on_path() { sed -i '/^project/a include_directories(.)' "$1"; }

# find_installed <root>: sets where weft is below it, and how programs are told.
find_installed() {
    prefix=$(dirname "$(find "$1" -type d -name include -prune)")
    libdir=$(dirname "$(find "$prefix" -name libweft.a)")
    sed -i "s|^prefix=.*|prefix=$prefix|" "$libdir/pkgconfig/weft.pc"
    # No other .pc file is found: weft.pc needs none.
    installed=(env PKG_CONFIG_LIBDIR="$libdir/pkgconfig" CMAKE_PREFIX_PATH="$prefix" LD_LIBRARY_PATH="$libdir")
}

build_against_installed() {
    local folder
    new_app pkg-config command sh
    (cd "$folder" && quietly "${installed[@]}" bash -euc "$(<command)")
    runs "pkg-config, shared" "$expected" "${installed[@]}" "$folder/app"
    (cd "$folder" && quietly "${installed[@]}" bash -euc "$(cd "$OLDPWD" && block pkg-config sh 2)")
    runs "pkg-config, static" "$expected" "$folder/app" # without LD_LIBRARY_PATH
    (cd "$folder" && quietly "${installed[@]}" bash -euc "$(cd "$OLDPWD" && block "Compile faster" sh)")
    runs "pkg-config, precompiled" "$expected" "${installed[@]}" "$folder/app"

    new_app find_package CMakeLists.txt cmake
    # A library that is linked after weft has a header with the name of one of weft's.
    mkdir "$folder/other"
    echo '#define OTHER_VERSION 7' >"$folder/other/version.hpp"
    printf '#include <version.hpp>\nint other_version = OTHER_VERSION;\n' >"$folder/other.cpp"
    cat >>"$folder/CMakeLists.txt" <<END
add_library(other INTERFACE IMPORTED)
set_target_properties(other PROPERTIES INTERFACE_INCLUDE_DIRECTORIES $folder/other)
add_library(with_other OBJECT other.cpp)
target_link_libraries(with_other weft::weft other)
END
    quietly "${installed[@]}" cmake "$no_modules" -S "$folder" -B "$folder/build"
    quietly cmake --build "$folder/build"
    runs "find_package" "$expected" "${installed[@]}" "$folder/build/app"
    rm -rf "$scratch/apps"
}

# only_own_names <library>: programs may have other versions of the libraries that weft uses. The engine stays
# inside, too.
only_own_names() {
    local foreign engine what='(vtable|typeinfo|typeinfo name|VTT|construction vtable|guard variable) for '
    # Some names of clang's are unknown to c++filt, and stay mangled.
    foreign=$(nm --dynamic --defined-only --format=posix "$1" | sed 's/ .*//' | c++filt --no-params |
        grep -vE "^($what|(non-)?virtual thunk to )?weft::|^_Z[A-Z]*4weft" || true)
    foreign+=$(nm --dynamic --defined-only --demangle "$1" | grep -E 'boost::|capnp::|kj::' || true)
    [[ -z $foreign ]] || die "$1 exports what is not weft's own: $(head -n 20 <<<"$foreign")"
    [[ $(nm --dynamic --defined-only "$1" | wc -l) -gt 1000 ]] || die "$1 exports too little"
    engine=$(nm --dynamic --defined-only --format=posix "$1" | sed 's/ .*//' | c++filt --no-params |
        grep -E "^($what)?weft::(core|driver|elector|history|sender|asio_loop::state)(::|$)" || true)
    [[ -z $engine ]] || die "$1 exports the engine: $(head -n 20 <<<"$engine")"
}

# find_package takes every version that is not older than what is asked for.
check_versions() {
    local version takes
    mkdir "$scratch/version"
    cat >"$scratch/version/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 4.4)
project(version NONE)
find_package(weft \${wanted} QUIET PATHS $libdir/cmake/weft NO_DEFAULT_PATH)
message("\${weft_FOUND}")
END
    for version in 0.1:1 0.2:1 0.2.0:1 0.3:1 0.4:1 0.5:1 0.6:1 0.6.99:0 0.7:0 1.0:0 0.1...0.6:1 '0.1...<0.6:0'; do
        takes=$(cmake -Dwanted="${version%:*}" -S "$scratch/version" -B "$scratch/version/build" 2>&1 >/dev/null)
        [[ $takes == "${version#*:}" ]] || die "find_package(weft ${version%:*}): found is '$takes'"
    done
    [[ $(readelf --dynamic "$libdir/libweft.so") == *SONAME*'[libweft.so.0.6]'* ]] || die "SONAME is not libweft.so.0.6"
    echo "    compatible versions: ok"
}

# check_components <prefix> <one that is there>
check_components() {
    local project wanted
    project=$(mktemp -d -p "$scratch")
    cat >"$project/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(components CXX)
find_package(weft REQUIRED ${wanted})
END
    local configure=(cmake "$no_modules" -S "$project" -B "$project/build" -DCMAKE_PREFIX_PATH="$1")
    for wanted in "COMPONENTS;$2" "OPTIONAL_COMPONENTS;toaster"; do quietly "${configure[@]}" -Dwanted="$wanted"; done
    if "${configure[@]}" -Dwanted="COMPONENTS;$2;toaster" >"$scratch/log" 2>&1; then die "any component is found"; fi
    grep -q "no component 'toaster'" "$scratch/log" || die "the unknown component is not named: $(<"$scratch/log")"
    echo "    components: ok"
}

# What is here now, committed or not, as the repository of which the page gives the URL.
repository=https://git.example.com/weft.git
mkdir "$scratch/weft"
git ls-files -z --cached --others --exclude-standard | while IFS= read -r -d '' path; do
    if [[ -e $path ]]; then printf '%s\0' "$path"; fi
done | tar --create --null --files-from=- | tar --extract --directory="$scratch/weft"
git -C "$scratch/weft" init --quiet --initial-branch=main
git -C "$scratch/weft" add --all
git -C "$scratch/weft" -c user.name=install-test -c user.email=install-test@localhost commit --quiet --message=weft
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$scratch/weft.insteadOf" GIT_CONFIG_VALUE_0=$repository
