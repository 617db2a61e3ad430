#!/bin/sh
# Creates the certificates of this folder: two CAs, and keystores that all have the same subject and
# hosts, so that each may replace any other. Needs OpenSSL 3.
set -eu
cd "$(dirname "$0")"
rm -f ./*.pem
ec="ec -pkeyopt ec_paramgen_curve:P-256"
hosts="subjectAltName=DNS:localhost,IP:127.0.0.1"
start=20200101000000Z end=21200101000000Z

# Unlike `openssl req`, `openssl ca` can set both dates.
cat > config << 'END'
[ca]
default_ca = test
[test]
database = index
new_certs_dir = .
serial = serial
default_md = sha256
policy = any
unique_subject = no
[any]
commonName = optional
END
: > index
echo 1000 > serial

sign() { # FILE FROM TO ARGUMENTS
  file=$1 from=$2 to=$3
  shift 3
  openssl ca -config config -batch -notext -in request -extfile extension -startdate "$from" \
    -enddate "$to" "$@" >> "$file.pem"
}
ca() { # FILE
  openssl req -newkey $ec -nodes -subj "/CN=$1" -keyout "$1.key" -out request
  echo basicConstraints=critical,CA:TRUE > extension
  sign "$1" $start $end -selfsign -keyfile "$1.key"
}
node() { # FILE CA KEY FROM TO [EXTENSION]
  openssl req -newkey $3 -nodes -subj /CN=node -keyout "$1.pem" -out request
  printf '%s\n' "$hosts" "${6:-}" > extension
  sign "$1" "$4" "$5" -cert "$2.pem" -keyfile "$2.key"
}

ca old_ca
ca new_ca
cat old_ca.pem new_ca.pem > both_cas.pem
node old old_ca "$ec" $start $end
node renewed old_ca "$ec" $start 21100101000000Z
node new new_ca "$ec" $start $end
node expired old_ca "$ec" $start 20210101000000Z
node future old_ca "$ec" 21100101000000Z $end
node server_only old_ca "$ec" $start $end extendedKeyUsage=serverAuth
openssl req -newkey $ec -nodes -subj /CN=node -keyout client_only.pem -out request
printf '%s\n' "$hosts" extendedKeyUsage=clientAuth > extension
sign client_only $start $end -selfsign -keyfile client_only.pem
node rsa old_ca rsa:2048 $start $end
node rsa_1024 old_ca rsa:1024 $start $end
{ openssl pkey -in rsa.pem && openssl x509 -in old.pem; } > mixed.pem
rm -f ./*.key request extension config index* serial* ./1???.pem
